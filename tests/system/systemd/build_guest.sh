#!/bin/bash
# Builds a small guest of this machine's Debian release, with the dependencies of a package: FOLDER/{root.img,vmlinuz,initrd.img}.
# It is kept until this script or the dependencies change.
#
#   build_guest.sh FOLDER PACKAGE.deb
set -euo pipefail
folder=$(realpath -m "$1")
packages=$(dpkg-deb -f "$2" Depends | sed -E 's/ [(|][^,]*//g; s/ //g'),systemd-sysv,dbus,sudo,openssl,curl,kmod,busybox-static
stamp=$(cat "$0" - <<< "$packages" | sha256sum)
[ "$(cat "$folder/stamp" 2> /dev/null)" != "$stamp" ] || exit 0
rm -rf --one-file-system "$folder"
mkdir -p "$folder"/initrd/{dev,root}
cd "$folder"

# shellcheck disable=SC2016 # apt expands these
apt-get indextargets --format 'deb $(REPO_URI) $(RELEASE) main' 'Created-By: Packages' 'Label: Debian' 'Component: main' | sort -u |
  mmdebstrap --quiet --variant=essential --include="$packages" --dpkgopt=force-unsafe-io \
    --dpkgopt='path-exclude=/usr/share/locale/*' "$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)" root -

# Installing the kernel would build a general initramfs, which takes longer than everything else.
apt-get -qq download "$(apt-cache depends linux-image-cloud-amd64 | sed -n 's/.*Depends: //p')"
dpkg-deb --fsys-tarfile linux-image-*.deb | tar -x -C root --keep-directory-symlink --wildcards '*/vmlinuz-*' '*/virtio*' '*/modules.*'
mv root/boot/vmlinuz-* vmlinuz
version=$(ls root/lib/modules)
chroot root depmod "$version"
cp root/bin/busybox initrd/
{
  echo '#!/busybox sh'
  for module in $(chroot root modprobe -S "$version" -aD virtio_pci virtio_blk | awk '$1 == "insmod" && !known[$2]++ { print $2 }'); do
    cp "root$module" initrd/
    echo "/busybox insmod /${module##*/}"
  done
  echo '/busybox mount -t devtmpfs none /dev && /busybox mount -t ext4 /dev/vda /root && exec /busybox switch_root /root /sbin/init'
} > initrd/init
chmod +x initrd/init
(cd initrd && find . | ./busybox cpio -o -H newc) > initrd.img

# Each line on the second serial port is a script in base64. The response is its exit code and its output.
cat > root/usr/local/bin/serial-shell << 'END'
exec <> /dev/ttyS1 >&0
stty raw -echo
echo ready
while read -r script; do
  bash -eo pipefail -c "$(base64 -d <<< "$script")" < /dev/null &> /run/output
  echo "$? $(base64 -w0 /run/output)"
done
END
printf '%s\n' '[Service]' User=root WorkingDirectory=~ 'ExecStart=bash /usr/local/bin/serial-shell' > root/etc/systemd/system/serial-shell.service
systemctl -q --root=root add-wants multi-user.target serial-shell.service
systemctl -q --root=root mask getty.target timers.target systemd-logind.service
echo n1.example.com > root/etc/hostname
printf '%s\n' '127.0.0.1 localhost' '127.0.1.1 n1.example.com n1' > root/etc/hosts
: > root/etc/resolv.conf
mke2fs -q -t ext4 -d root root.img 8G
rm -rf --one-file-system root initrd linux-image-*.deb
echo "$stamp" > stamp
