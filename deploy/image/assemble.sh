#!/bin/bash
# Lays out the whole file system of the container image: a program's packed folder in /opt/troupe, and BusyBox.
#
#   deploy/image/assemble.sh PROGRAM NEW_DIRECTORY      as root, on Debian
set -euo pipefail
[ $# -eq 2 ] || { sed -n '2,4p' "$0" >&2; exit 2; }
here=$(dirname "$0")
program=$1
root=$2
folder=/opt/troupe
user=10001
umask 022
# shellcheck source=scripts/dist/target.sh
. "$here/../../scripts/dist/target.sh"

mkdir "$root"
mkdir -p "$root"/{dev,opt,proc,sys,etc/{troupe,ssl/certs,confluent/docker},usr/{bin,sbin,lib/ssl,lib64},var/lib/dpkg/status.d}
ln -s usr/{bin,lib,lib64} "$root"
install -d -m 1777 "$root/tmp"
install -d -m 750 -o $user -g $user "$root/etc/troupe/certs"
# A new volume takes the owner of its directory. OpenShift runs any user, with group 0.
install -d -m 770 -o $user -g 0 "$root"/{var/lib/troupe,var/lib/kafka{,/data},bitnami/kafka{,/data},tmp/{kraft-combined,kafka}-logs}
echo 'Commands use /etc/troupe/troupe.toml by default.' > "$root/etc/troupe-image"
"$here/../../scripts/dist/pack.sh" "$program" "$root$folder" troupe
ln -s $folder/bin/troupe "$root/usr/bin"
install "$here/entrypoint.sh" "$root/usr/bin/troupe-entrypoint"
install -m 644 "$here/troupe.toml" "$root/etc/troupe"
install -m 644 "$sysroot"/etc/{os-release,debian_version} "$root/etc"
install -m 644 "$root$folder/share/ca-certificates.crt" "$root/etc/ssl/certs"
ln -s /etc/ssl/certs/ca-certificates.crt "$root/usr/lib/ssl/cert.pem"
printf '%s\n' root:x:0:0::/:/bin/false "troupe:x:$user:$user::/var/lib/troupe:/bin/sh" > "$root/etc/passwd"
printf '%s\n' root:x:0: "troupe:x:$user:" > "$root/etc/group"
echo 'hosts: files dns' > "$root/etc/nsswitch.conf"

# BusyBox, and programs that a derived image adds, use the folder's loader and libraries.
ln -s $folder/lib/troupe "$root$(readelf -l "$program" | grep -oP 'interpreter: \K[^]]+')"
ln -s $folder/lib "$root/usr/lib/$multiarch"
ln -s $folder/lib/locale "$root/usr/lib"
install "$sysroot/bin/busybox" "$root/usr/bin"
for applet in $("$sysroot/bin/busybox" --list); do
  [ "$applet" = busybox ] || [ "$applet" = nc ] || ln -s busybox "$root/usr/bin/$applet"
done

# What health checks and init steps call.
install "$sysroot/bin/bash" "$root/usr/bin"
install -m 644 "$sysroot/usr/lib/$multiarch/libtinfo.so.6" "$root/usr/lib"
install "$here/nc.sh" "$root/usr/bin/nc"
install -D "$here/kafka-tool.sh" "$root/usr/lib/kafka-tool"
mkdir -p "$root"/opt/{kafka,bitnami/kafka}/bin
for tool in $("$program" kafka-tool); do
  for path in "usr/bin/$tool"{,.sh} opt/{kafka,bitnami/kafka}/bin/"$tool.sh"; do ln -s /usr/lib/kafka-tool "$root/$path"; done
done

# What start commands and the Kafka modules of Testcontainers call or edit.
install -D "$here/kafka-run.sh" "$root/etc/kafka/docker/run"
for script in run launch; do ln -s /etc/kafka/docker/run "$root/etc/confluent/docker/$script"; done
for script in bash-config configure; do echo '#!/bin/sh' | install /dev/stdin "$root/etc/confluent/docker/$script"; done
echo '#!/bin/sh' | install -m 770 -o $user -g 0 /dev/stdin "$root/etc/confluent/docker/ensure"
install -d -m 770 -o $user -g 0 "$root/opt/bitnami/kafka/config"
mkdir -p "$root/opt/bitnami/scripts/kafka"
for scripts in "$root" "$root/opt/bitnami/scripts/kafka"; do
  ln -s /usr/bin/troupe-entrypoint "$scripts/entrypoint.sh"
  ln -s /etc/kafka/docker/run "$scripts/run.sh"
done
ln -s /etc/confluent/docker/configure "$root/opt/bitnami/scripts/kafka/setup.sh"

# Licences, and the package list that vulnerability scanners read.
for package in $(tail -n +2 "$root$folder/share/packages.tsv" | cut -f 1) busybox bash libtinfo6; do
  dpkg-query -s "$package" > "$root/var/lib/dpkg/status.d/$package"
  install -D -m 644 "$sysroot/usr/share/doc/$package/copyright" "$root/usr/share/doc/$package/copyright"
done
install -D -m 644 "$root$folder/share/licenses/troupe" "$root/usr/share/doc/troupe/copyright"
ln -s $folder/share/licenses/common-licenses "$root/usr/share"

PATH=$PATH:/usr/bin chroot --userspec=$user:$user "$root" troupe-entrypoint --version
