name: Toolchains
description: Puts the compilers and runtimes of the checks on the PATH of a Linux runner, where sudo can use them too.

runs:
  using: composite
  steps:
    - uses: actions/setup-python@6d4fd22b20465ccc0f7354476588e8df7c9ca0e0 # v7.1.0
      with:
        python-version-file: .python-version
    - uses: actions/setup-go@d8cbb8045d7f43706b9177cceb36c1f91a6644d5 # v7.1.0
      with:
        go-version: "1.27"
        cache: false
    - uses: actions/setup-java@d1374f8ac74474200d16ef8ecee22c7ae7a51880 # v6.3.0
      with:
        distribution: temurin
        java-version: "25"
    - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
    - shell: bash
      run: | # zizmor: ignore[github-env] the paths are fixed
        cd "$RUNNER_TEMP"
        mkdir bin
        mvn -q -B dependency:unpack -Dartifact=org.apache.maven:apache-maven:3.10.3:tar.gz:bin -DoutputDirectory=.
        ln -s "$PWD/apache-maven-3.10.3/bin/mvn" bin
        micromamba create -q -y -p "$PWD/gcc" -c conda-forge gcc=16 openssl
        ln -s "$PWD"/gcc/bin/{cc,gcc} bin
        rustup toolchain install 1.100 --profile minimal
        printf '%s\n' "$PWD/bin" "$(rustc +1.100 --print sysroot)/bin" >>"$GITHUB_PATH"
