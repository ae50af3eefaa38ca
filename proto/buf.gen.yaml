# `buf generate` writes the Go package weirv1. It needs only Go, which builds the plugins. See README.md.
version: v2
inputs:
  - directory: .
    exclude_paths: [link.proto, raft.proto, replica.proto]
# The files have no go_package, because it would rename the packages of existing builds.
managed:
  enabled: true
  override:
    - file_option: go_package
      value: weir/v1;weirv1
plugins:
  - local: [go, -C, go-plugins, tool, protoc-gen-go]
    out: weirv1
    opt: module=weir/v1
  - local: [go, -C, go-plugins, tool, protoc-gen-go-grpc]
    out: weirv1
    opt: module=weir/v1
  - local: [go, -C, go-plugins, run, .]
    out: .
    strategy: all
