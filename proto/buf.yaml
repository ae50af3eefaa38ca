# Keeps buf builds of this directory on the flat files. The files in weir/ declare the same names.
version: v1
build:
  excludes: [weir]
