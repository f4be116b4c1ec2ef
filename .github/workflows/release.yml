# A tag such as v0.4.0 builds and tests the release files, and attaches them to a draft release.
# A manual run only keeps them as artifacts. Nothing is pushed to a registry or a package index.
name: release

on:
  push:
    tags: ["v*"]
  workflow_dispatch:

permissions:
  contents: read

defaults:
  run:
    shell: bash

jobs:
  build:
    continue-on-error: ${{ matrix.machine == 'aarch64' }}
    strategy:
      fail-fast: false
      matrix:
        include:
          - {machine: x86_64, runner: ubuntu-24.04}
          - {machine: aarch64, runner: ubuntu-24.04-arm}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 330
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
          fetch-depth: 0 # for the previous release's tests
      - name: Build the image
        run: |
          docker build -f Containerfile --build-arg JOBS="$(nproc)" --target build -t builder .
          docker build -f Containerfile --build-arg JOBS="$(nproc)" -t localhost/troupe .
          version=$(docker run --rm localhost/troupe --version | cut -d ' ' -f 2)
          if [ "$GITHUB_REF_TYPE" = tag ] && [ "$GITHUB_REF_NAME" != "v$version" ]; then
            echo "::error::the tag is $GITHUB_REF_NAME, but the program's version is $version"
            exit 1
          fi
          echo "VERSION=$version" >> "$GITHUB_ENV"
      - name: Test the program, then build and test the archive and the wheel
        run: |
          # The tests create namespaces and mounts, and some list the files with git.
          docker create --name dist --init --privileged builder \
            sh -ec 'micromamba create -y -p /opt/tools -c conda-forge python=3.15 go=1.27 nodejs=26 openjdk=25 maven=3.10
              mkdir /opt/bin; for tool in python3 go node npm java javac mvn; do ln -s /opt/tools/bin/$tool /opt/bin; done
              PATH=/opt/bin:$PATH make test test-rest release-check dist-test TROUPE_CCACHE=no'
          docker cp .git dist:/source
          docker start --attach dist
          docker cp dist:/source/build/dist dist
      - name: Test and save the image
        run: |
          docker run -d --name node localhost/troupe
          timeout 60 sh -c 'until docker exec node troupe topic create smoke; do sleep 1; done'
          echo hello | docker exec -i node troupe produce smoke
          test "$(docker exec node troupe consume smoke --from beginning --until-end)" = hello
          docker tag localhost/troupe "localhost/troupe:$VERSION"
          docker save localhost/troupe | gzip > "dist/troupe-$VERSION-linux-$(uname -m).image.tar.gz"
          (cd dist && sha256sum troupe[-_]* > SHA256SUMS)
      - uses: actions/upload-artifact@v4
        with:
          name: ${{ matrix.machine }}
          path: dist
          if-no-files-found: error

  draft:
    if: github.ref_type == 'tag'
    needs: build
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v5
        with: {name: x86_64, path: x86_64}
      - uses: actions/download-artifact@v5
        with: {name: aarch64, path: aarch64}
        continue-on-error: true
      - name: Create the draft
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          [ -d aarch64 ] || echo "::warning::the release has no files for arm64"
          for machine in *64; do
            (cd "$machine" && sha256sum --check SHA256SUMS && mv troupe[-_]* ..)
          done
          sha256sum troupe[-_]* > SHA256SUMS
          gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes "See CHANGELOG.md." troupe[-_]* SHA256SUMS
