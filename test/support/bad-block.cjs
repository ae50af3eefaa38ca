// Preloaded into a broker, this makes reads of the second 4 KiB block of one file fail with EIO. BAD_BLOCK_LINK is the
// path of a hard link to that file. As on a real disk, overwriting the whole block makes it readable again.

const fs = require('node:fs')
const { syncBuiltinESMExports } = require('node:module')

const FROM = 4096
const TO = 8192
const link = process.env.BAD_BLOCK_LINK
const file = fs.statSync(link, { throwIfNoEntry: false })
const unwritten = new Uint8Array(TO - FROM).fill(1)

function touchesBlock(fd, position, length) {
  return position < TO && position + length > FROM && unwritten.includes(1) && fs.fstatSync(Number(fd)).ino === file.ino
}

function ioError() {
  return Object.assign(new Error('EIO: i/o error, read'), { code: 'EIO', errno: -5, syscall: 'read' })
}

function intercept(name, call) {
  fs[name] = new Proxy(fs[name], { apply: (original, _this, args) => call(() => original(...args), ...args) })
}

function recordWrite(fd, position, length) {
  if (!touchesBlock(fd, position, length)) return length
  unwritten.fill(0, Math.max(position - FROM, 0), position + length - FROM)
  if (!unwritten.includes(1)) fs.rmSync(link)
  return length
}

if (file !== undefined) {
  intercept('read', (read, fd, ...[, , length, position, done]) =>
    touchesBlock(fd, position, length) ? process.nextTick(() => done(ioError())) : read()
  )
  intercept('readSync', (read, fd, ...[, , length, position]) => {
    if (touchesBlock(fd, position, length)) throw ioError()
    return read()
  })
  intercept('writevSync', (write, fd, ...args) => recordWrite(fd, args[1], write()))
  intercept('writeSync', (write, fd, ...args) => recordWrite(fd, args[3], write()))
  syncBuiltinESMExports()
}
