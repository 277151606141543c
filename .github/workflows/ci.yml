# Tests every push and pull request, and publishes a tag. CONTRIBUTING.md lists the one-time setup.
# Only artifacts named tested-* are published, and a job uploads those after all its checks have passed.
# The trusted publishers of npm and PyPI name this file and the environment `release`.
name: CI

on:
  push:
    branches: [main]
    tags: ["v*"]
  pull_request:

permissions:
  contents: read

env:
  KQ_NPM_PACKAGE: ${{ vars.NPM_PACKAGE }}
  KQ_PYPI_PACKAGE: ${{ vars.PYPI_PACKAGE }}
  KQ_REPOSITORY_URL: ${{ github.server_url }}/${{ github.repository }}

jobs:
  gate:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
          fetch-depth: 0
      - uses: ./.github/actions/toolchains # zizmor: ignore[self-repository] actionlint rejects that syntax
      # The gate installs Debian packages and creates network namespaces.
      - run: |
          sudo git config --system --add safe.directory "$PWD"
          sudo env "PATH=$PATH" CI=true bash .ci/run

  chart:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: ./.github/actions/toolchains # zizmor: ignore[self-repository] actionlint rejects that syntax
      - run: .ci/nightly --no-skip "the chart under restricted Pod Security"
        shell: bash -el {0}

  linux:
    name: ${{ matrix.target }}
    strategy:
      fail-fast: false
      matrix:
        include:
          - target: linux-x64
            runner: ubuntu-24.04
            kinds: archive deb image
          - target: linux-arm64
            runner: ubuntu-24.04-arm
            kinds: archive deb image
          # These are the same for all systems.
          - target: portable
            runner: ubuntu-24.04
            kinds: npm script wheel
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: 26
          package-manager-cache: false
      - uses: ./.github/actions/toolchains # zizmor: ignore[self-repository] actionlint rejects that syntax
      # The image takes its base from the machine's packages.
      - run: sudo apt-get update
      - run: xargs scripts/package <<<"$KINDS"
        env:
          KINDS: ${{ matrix.kinds }}
      - if: matrix.target != 'portable'
        run: KQ_IMAGE_ARCHIVE=$(echo dist/*.oci.tar) scripts/packaging/installed docker
      # Every package has a dot in its name. The archive contains dist/kq.
      # The checks install Debian packages and create namespaces.
      - run: |
          sudo git config --system --add safe.directory "$PWD"
          sudo --preserve-env=CI,GITHUB_REF_NAME,GITHUB_REF_TYPE env "PATH=$PATH" scripts/packaging/verify dist/*.*
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: tested-${{ matrix.target }}
          path: dist/*.*
          if-no-files-found: error
          overwrite: true

  macos:
    name: ${{ matrix.target }}
    strategy:
      fail-fast: false
      matrix:
        include:
          - { target: macos-x64, runner: macos-15-intel }
          - { target: macos-arm64, runner: macos-15 }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: scripts/package archive
      - run: scripts/packaging/verify dist/*.*
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: tested-${{ matrix.target }}
          path: dist/*.*
          if-no-files-found: error
          overwrite: true

  # Building this package takes a shell.
  windows-package:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: 26
          package-manager-cache: false
      - run: scripts/package npm-windows
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: untested-windows
          path: dist/*.*
          if-no-files-found: error
          overwrite: true

  # The runner of the checks needs a Unix system, so Windows runs only these.
  windows:
    needs: windows-package
    runs-on: windows-2025
    timeout-minutes: 45
    defaults:
      run:
        shell: pwsh
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: 26
          package-manager-cache: false
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: untested-windows
          path: dist
      - run: npm install -g (Get-Item dist/kq-*-windows.tgz).FullName # zizmor: ignore[adhoc-packages] kq itself
      - run: kq.cmd run --brokers 3 --tls --sasl --topic orders "--" kq topic delete orders --yes
      # The README's installation. It also puts the pinned Deno into node_modules.
      - run: npm install -g --force --install-links . # zizmor: ignore[adhoc-packages] kq itself
      - run: kq.cmd run --topic orders "--" kq topic delete orders --yes
      # The installation has changed the launcher's first line, which would show in the version.
      - run: git restore scripts/packaging/kq
      # The build tests kq.exe with scripts/checks/executable.ts.
      - run: ./node_modules/@deno/win32-x64/deno.exe run --frozen -A scripts/packaging/all.ts archive
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: tested-windows
          path: dist/kq-*
          if-no-files-found: error
          overwrite: true

  # A system whose checks have failed is left out, and does not withhold the others.
  release:
    needs: [gate, chart, linux, macos, windows]
    if: >-
      !cancelled() && github.ref_type == 'tag' &&
      needs.gate.result == 'success' && needs.chart.result == 'success'
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: write # for the release
      attestations: write
      id-token: write # signs the attestation
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
          fetch-depth: 0
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          pattern: tested-*
          merge-multiple: true
          path: dist
      - uses: actions/attest@1e69f48acb82d1966a394da916b4c1698aa569d6 # v4.2.2
        with:
          subject-path: dist/*.*
      - run: scripts/publish github dist
        env:
          GH_TOKEN: ${{ github.token }}

  npm:
    needs: release
    if: "!cancelled() && needs.release.result == 'success' && vars.NPM_PACKAGE != ''"
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    environment: release
    permissions:
      contents: read
      id-token: write # for trusted publishing
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
          fetch-depth: 0
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: 26
          package-manager-cache: false
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          pattern: tested-*
          merge-multiple: true
          path: dist
      - run: scripts/publish npm dist

  pypi:
    needs: release
    if: "!cancelled() && needs.release.result == 'success' && vars.PYPI_PACKAGE != ''"
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    environment: release
    permissions:
      contents: read
      id-token: write # for trusted publishing
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
          fetch-depth: 0
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          pattern: tested-*
          merge-multiple: true
          path: dist
      - run: pipx install uv==0.14.1
      - run: scripts/publish pypi dist

  image:
    needs: release
    if: "!cancelled() && needs.release.result == 'success' && vars.IMAGE_NAME != ''"
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    environment: release
    permissions:
      contents: read
      packages: write # for the image
      attestations: write
      id-token: write # signs the attestations
    env:
      # The workflow's token works only for GitHub's own registry.
      KQ_IMAGE_REPOSITORY: ghcr.io/${{ vars.IMAGE_NAME }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
          fetch-depth: 0
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          pattern: tested-*
          merge-multiple: true
          path: dist
      - run: skopeo login --username "$GITHUB_ACTOR" --password-stdin "${KQ_IMAGE_REPOSITORY%%/*}" <<<"$TOKEN"
        env:
          TOKEN: ${{ github.token }}
      - id: image
        run: scripts/publish image dist >>"$GITHUB_OUTPUT"
      - uses: actions/attest@1e69f48acb82d1966a394da916b4c1698aa569d6 # v4.2.2
        with:
          subject-name: ${{ env.KQ_IMAGE_REPOSITORY }}
          subject-digest: ${{ steps.image.outputs.digest }}
      - uses: actions/attest@1e69f48acb82d1966a394da916b4c1698aa569d6 # v4.2.2
        with:
          subject-name: ${{ env.KQ_IMAGE_REPOSITORY }}
          subject-digest: ${{ steps.image.outputs.digest-root }}
