#!/bin/sh
# Compiles @confluentinc/kafka-javascript and the librdkafka that it bundles. Its own install script would download
# files that the lock file does not pin. Usage: build-confluent.sh PACKAGE_DIR NODE_DIR
set -eu
cd "$1/deps/librdkafka"
prefix="$PWD/installed"
jobs=$(nproc)
# The benchmark uses no TLS, SASL or compression. The optimization level is the default, as in Confluent's binaries.
./configure --prefix="$prefix" --no-download --disable-debug-symbols --disable-ssl --disable-gssapi --disable-curl \
  --disable-zlib --disable-zstd --disable-lz4-ext
make -j "$jobs" libs
make install-subdirs

cd "$1"
# The library path is relative, so that the installation can be moved.
BUILD_LIBRDKAFKA=0 CPATH="$prefix/include/librdkafka" LDFLAGS="-L$prefix/lib" JOBS="$jobs" npm_config_nodedir="$2" \
  LD_RUN_PATH='$ORIGIN/../../deps/librdkafka/installed/lib' npm exec --offline -- node-pre-gyp rebuild
