name: test

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:
  workflow_call:
    inputs:
      artifact:
        description: The files of a release. The tests run on its program for Linux on x86-64.
        type: string
        required: true

permissions:
  contents: read

jobs:
  # The README's test commands, with nothing but the SDK.
  sdk-only:
    strategy:
      fail-fast: false
      matrix:
        system: [ubuntu-latest, windows-latest, macos-latest]
    runs-on: ${{ matrix.system }}
    # A system that has never passed reports its result, but blocks no release. Take it out of this list when it has passed once.
    continue-on-error: ${{ contains(fromJSON('["windows-latest", "macos-latest"]'), matrix.system) }}
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - uses: actions/cache@v4
        with:
          path: ~/.nuget/packages
          key: nuget-${{ matrix.system }}-${{ hashFiles('Directory.Packages.props') }}
      # A limit of the job would cancel it, and that would block a release.
      - run: dotnet test
        timeout-minutes: 30
      # The slow tests, without the further seeds of the gate. On Linux, the gate runs them.
      - if: ${{ !cancelled() && runner.os != 'Linux' }}
        run: dotnet test --filter Gate=only
        timeout-minutes: 30

  raft-vectors:
    runs-on: ubuntu-latest
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v5
      - uses: actions/checkout@v5
        with:
          repository: etcd-io/raft
          # v3.7.0, as in tests/README.md.
          ref: b867cf13f6bc0dae21204302df97bc2355c3af55
          path: artifacts/raft
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - run: dotnet test tests/Raft.Tests --filter VectorTests
        env:
          WEBETCD_RAFT_VECTORS: ${{ github.workspace }}/artifacts/raft

  # The gate for each push and pull request. All parts each night, on request, and for a release.
  ci:
    runs-on: ubuntu-latest
    timeout-minutes: ${{ (inputs.artifact || github.event_name == 'schedule' || github.event_name == 'workflow_dispatch') && 180 || 90 }}
    # .ci/run installs Debian's packages, and its tests create network namespaces. The init process reaps the servers that they kill.
    container:
      image: debian:12
      options: --privileged --init
    env:
      WEBETCD_CI_CACHE: /var/cache/webetcd-ci
      PARTS: ${{ (inputs.artifact || github.event_name == 'schedule' || github.event_name == 'workflow_dispatch') && 'all' || 'gate' }}
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends bzip2 ca-certificates curl git libatomic1 libicu72 openssl procps python3 tzdata xz-utils
      - uses: actions/checkout@v5
        with:
          # The tests of upgrades build earlier releases.
          fetch-depth: 0
      - uses: actions/setup-dotnet@v5
        id: sdk
        with:
          global-json-file: global.json
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      # The builds of earlier releases, and the tools.
      - uses: actions/cache@v4
        with:
          path: ${{ env.WEBETCD_CI_CACHE }}
          key: ci-${{ env.PARTS }}-${{ steps.sdk.outputs.dotnet-version }}-${{ hashFiles('.ci/tools', 'build/fetch-etcd', 'global.json') }}
      # .ci/run installs other SDKs, Kubernetes, Helm and etcd 3.4 with it.
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: git config --global --add safe.directory '*'
      - if: inputs.artifact
        uses: actions/download-artifact@v5
        with:
          name: ${{ inputs.artifact }}
          path: artifacts/release
      - name: Unpack the file that ships
        if: inputs.artifact
        run: |
          mkdir /opt/release
          tar --extract --strip-components=1 --directory /opt/release --file artifacts/release/webetcd-*-linux-x64.tar.gz
          echo WEBETCD_PUBLISHED_FILE=/opt/release/webetcd >>"$GITHUB_ENV"
      - run: bash .ci/run "$PARTS"
      - if: failure() || cancelled()
        uses: actions/upload-artifact@v4
        with:
          name: test-reports
          path: artifacts/ci
