version: 2
project_name: solotick
dist: dist/release

before:
  hooks:
    # Build the layer and the observer. The release tag embeds them.
    - rm -rf internal/ops/install/release/solotick
    - go run ./cmd/solotick install --output internal/ops/install/release
    - .ci/licenses build/THIRD_PARTY_LICENSES

builds:
  - main: ./cmd/solotick
    env: [CGO_ENABLED=0]
    goos: [linux, darwin]
    goarch: [amd64, arm64]
    flags: [-trimpath]
    tags: [release]
    ldflags: ["-s -w -X github.com/solotick/solotick/internal/base/version.release=v{{ .Version }}"]
    mod_timestamp: "{{ .CommitTimestamp }}"

archives:
  - files: [LICENSE, README.md, CHANGELOG.md, {src: build/THIRD_PARTY_LICENSES, strip_parent: true}]

# The commit's Go pseudo-version, which `solotick new` can require. The default would use the
# latest tag, even if it belongs to the infra module.
snapshot:
  version_template: >-
    0.0.0-{{ replace (replace (replace .CommitDate "-" "") ":" "") "T" "" | printf "%.14s" }}-{{ printf "%.12s" .FullCommit }}

# An SBOM lists the modules in one binary. They include every module in the embedded layer and
# observer, which internal/repo/arch tests.
sboms:
  - artifacts: binary
    cmd: cyclonedx-gomod
    args: [bin, -json, -std, -version, "v{{ .Version }}", -output, $document, $artifact]
    documents: ["{{ .ProjectName }}_{{ .Version }}_{{ .Os }}_{{ .Arch }}.cdx.json"]

checksum:
  name_template: checksums.txt

changelog:
  disable: true

release:
  github: {owner: solotick, name: solotick}
  draft: true
  prerelease: auto
