#!/bin/bash
# Checks libtroupe-dev, and follows the tutorial with its unpacked files.
set -euo pipefail
cd "$(dirname "$0")/../../.."
package=$(echo build/deb/libtroupe-dev_*.deb)
apt-get --simulate install "./$package" > /dev/null
rm -rf build/deb/unpacked
dpkg-deb -x "$package" build/deb/unpacked
python3 -B tests/system/package/tutorial.py build/deb "-DCMAKE_PREFIX_PATH=$PWD/build/deb/unpacked/usr"
echo "ok       deb/the tutorial builds and runs with libtroupe-dev"
