#!/bin/bash
# Lays out the whole file system of the container image: a program, its libraries, BusyBox and the CA certificates.
#
#   deploy/image/assemble.sh PROGRAM NEW_DIRECTORY      as root, on Debian
set -euo pipefail
[ $# -eq 2 ] || { sed -n '2,4p' "$0" >&2; exit 2; }
here=$(dirname "$0")
program=$1
root=$2
user=10001
umask 022

mkdir "$root"
mkdir -p "$root"/{dev,proc,sys,etc/troupe,usr/{bin,lib/ssl,lib64},var/lib/dpkg/status.d}
ln -s usr/{bin,lib,lib64} "$root"
install -d -m 1777 "$root/tmp"
install -d -m 750 -o $user -g $user "$root"/{var/lib/troupe,etc/troupe/certs}
install -s "$program" "$root/usr/bin/troupe"
install -m 644 "$here/troupe.toml" "$root/etc/troupe"
install -D -m 644 "$here/../../scripts/deb/copyright" "$root/usr/share/doc/troupe/copyright"
printf '%s\n' root:x:0:0::/:/bin/false "troupe:x:$user:$user::/var/lib/troupe:/bin/sh" > "$root/etc/passwd"
printf '%s\n' root:x:0: "troupe:x:$user:" > "$root/etc/group"
echo 'hosts: files dns' > "$root/etc/nsswitch.conf"

mapfile -t libraries < <(ldd "$program" /bin/busybox | grep -oP '/\S+(?= \(0x)' | sort -u)
# Loaded at run time: the ciphers of older PKCS #12 stores, and the letter case of principals.
loaded=(/usr/lib/*/ossl-modules/legacy.so /usr/lib/locale/C.utf8/LC_CTYPE)
for file in "${libraries[@]}" "${loaded[@]}" /bin/busybox /etc/os-release /etc/debian_version /etc/ssl/certs/ca-certificates.crt; do
  install -D -m "$(stat -L -c %a "$file")" "$file" "$root$file"
done
ln -s /etc/ssl/certs/ca-certificates.crt "$root/usr/lib/ssl/cert.pem"
for applet in $(/bin/busybox --list); do
  [ "$applet" = busybox ] || ln -s busybox "$root/usr/bin/$applet"
done

# Licences, and the package list that vulnerability scanners read. dpkg knows a library with or without /usr.
mapfile -t patterns < <(realpath "${libraries[@]}" | sed -E 's|^(/usr)?|*|')
packages=$(dpkg-query -S "${patterns[@]}" | grep -v diversion | cut -d : -f 1 | sort -u)
for package in $packages busybox ca-certificates; do
  dpkg-query -s "$package" > "$root/var/lib/dpkg/status.d/$package"
  install -D -m 644 "/usr/share/doc/$package/copyright" "$root/usr/share/doc/$package/copyright"
done
cp -r /usr/share/common-licenses "$root/usr/share"

chroot --userspec=$user:$user "$root" /usr/bin/troupe --version
