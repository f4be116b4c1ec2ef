#!/bin/bash
# Packages the headers, static libraries and CMake files as libtroupe-dev, beside the package that build.sh has made.
#
#   scripts/deb/build-dev.sh      TROUPE_BUILD=folder to use another build than build/release
set -euo pipefail
cd "$(dirname "$0")/../.."
umask 022
out=build/deb
root=$out/dev-root
field() { dpkg-deb -f $out/troupe_*.deb "$1"; }

rm -rf $root
DESTDIR=$PWD/$root cmake --install "${TROUPE_BUILD:-build/release}" --prefix /usr > /dev/null
rm -r "${root:?}"/usr/{bin,share}
find $root -name '*.a' -exec strip -D --strip-debug --remove-section=.comment {} +
find $root -type d -empty -delete
install -D -m 644 -t $root/usr/share/doc/libtroupe-dev docs/tutorial.md $out/root/usr/share/doc/troupe/{copyright,changelog*}

mkdir $root/DEBIAN
cat > $root/DEBIAN/control << END
Package: libtroupe-dev
Version: $(field Version)
Architecture: $(field Architecture)
Maintainer: $(field Maintainer)
Installed-Size: $(du -sk --apparent-size $root/usr | cut -f 1)
Depends: $(scripts/install-dependencies.sh --list libraries | paste -sd ,)
Suggests: troupe, librocksdb-dev, libpq5
Section: libdevel
Priority: optional
Description: C++ library for actors and clients of the Troupe streaming platform
 Headers, static libraries and the CMake package for programs that produce and
 consume records, or run their own actors on the nodes of a Troupe cluster.
 .
 Such programs need GCC 16 and CMake 4.4.
END
(cd $root && find usr -type f | LC_ALL=C sort | xargs md5sum) > $root/DEBIAN/md5sums
SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct 2> /dev/null || stat -c %Y CHANGELOG.md)} \
  dpkg-deb --root-owner-group -Zxz -z1 --build $root $out
