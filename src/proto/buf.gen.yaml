# `buf generate` writes the Go package weirv1. It needs only Go, which builds the plugins. See README.md.
version: v2
inputs:
  - directory: .
    exclude_paths: [weir/v1/internal]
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
