// Tests `CallStream` with a fake transport.

import { status } from '@grpc/grpc-js'
import { expect } from 'chai'

import { AssertionError } from '../../../../../src/lib/base/assert.ts'
import type { NetworkError, StreamHandlers } from '../../../../../src/lib/ports.ts'
import { CallStream, type StreamTransport } from '../../../../../src/lib/rpc/call-stream.ts'

const MEBIBYTE = 1024 * 1024

/** Creates a stream whose messages are plain text. The message `!` is treated as malformed. */
function createStream(options: { readonly windowBytes?: number; readonly maxMessageBytes?: number } = {}) {
  const log: string[] = []
  const dones: (() => void)[] = []
  const thrown: unknown[] = []
  const transport: StreamTransport = {
    maxMessageBytes: options.maxMessageBytes ?? 10 * MEBIBYTE,
    windowBytes: options.windowBytes ?? 1,
    write: (parts, done) => {
      const bytes = Buffer.concat(parts)
      log.push(`write ${bytes.length > 20 ? bytes.length : bytes.toString()}`)
      dones.push(done)
    },
    read: () => {
      log.push('read')
    },
    finish: () => {
      log.push('finish')
    },
    abort: (code, reason) => {
      log.push(`abort ${code} ${reason}`)
    },
    handlerFailed: (error) => {
      thrown.push(error)
    }
  }
  const stream = new CallStream<string, string>(transport, {
    path: '/s/m',
    encode: (message) => [Buffer.from(message)],
    decode: (bytes) => {
      const text = Buffer.from(bytes).toString()
      if (text === '!') throw new RangeError('no message')
      return text
    }
  })
  const handlers: StreamHandlers<string> = {
    message: (message) => {
      log.push(`message ${message}`)
    },
    drain: () => {
      log.push('drain')
    },
    end: () => {
      log.push('end')
    },
    close: (error) => {
      log.push(`close ${error?.code ?? 'in order'}`)
    }
  }
  /** Returns the events since the previous call. */
  const seen = () => log.splice(0)
  return {
    stream,
    handlers,
    seen,
    done: () => {
      dones.shift()!()
    },
    thrown
  }
}

function createHandledStream(options?: Parameters<typeof createStream>[0]) {
  const fixture = createStream(options)
  fixture.stream.handle(fixture.handlers)
  fixture.seen()
  return fixture
}

describe('CallStream', () => {
  it('writes one message at a time, in order, with a window of 1', () => {
    const { stream, seen, done } = createHandledStream()
    for (const message of ['a', 'b', 'c']) expect(stream.send(message)).to.equal(true)
    expect(seen()).to.deep.equal(['write a'])
    done()
    expect(seen()).to.deep.equal(['write b'])
    done()
    done()
    expect(seen()).to.deep.equal(['write c'])
  })

  it('calls `whenSent` when the transport has written a message, and never for a dropped message', () => {
    const { stream, done } = createHandledStream()
    const sent: string[] = []
    for (const message of ['a', 'b', 'c'])
      stream.send(message, () => {
        sent.push(message)
      })
    expect(sent).to.deep.equal([])
    done()
    expect(sent).to.deep.equal(['a'])
    stream.destroy('enough')
    done()
    expect(sent).to.deep.equal(['a', 'b'])
  })

  it('keeps writing while the bytes in flight are below the window', () => {
    const { stream, seen, done } = createHandledStream({ windowBytes: 12 })
    for (const message of ['a', 'b', 'c', 'd']) stream.send(message)
    expect(seen()).to.deep.equal(['write a', 'write b'])
    done()
    expect(seen()).to.deep.equal(['write c'])
  })

  it('half-closes after all messages are written', () => {
    const { stream, seen, done } = createHandledStream()
    stream.send('a')
    stream.send('b')
    stream.end()
    stream.end()
    expect(stream.send('too late')).to.equal(true)
    done()
    expect(seen()).to.deep.equal(['write a', 'write b'])
    expect(stream.finished).to.equal(false)
    done()
    expect(seen()).to.deep.equal(['finish'])
    expect(stream.finished).to.equal(true)
  })

  it('half-closes immediately when nothing was sent', () => {
    const { stream, seen } = createHandledStream()
    stream.end()
    expect(seen()).to.deep.equal(['finish'])
  })

  it('returns false above its high-water mark, and calls `drain` once', () => {
    const { stream, seen, done } = createHandledStream()
    const half = 'x'.repeat(MEBIBYTE / 2)
    expect([stream.send(half), stream.send(half), stream.send('s'), stream.send('t')]).to.deep.equal([
      true,
      false,
      false,
      false
    ])
    seen()
    done()
    expect(seen()).to.deep.equal([`write ${MEBIBYTE / 2}`])
    done()
    expect(seen()).to.deep.equal(['write s', 'drain'])
    done()
    done()
    expect(seen()).to.deep.equal(['write t'])
    expect(stream.send('again')).to.equal(true)
  })

  it('reads the next message after the previous one was handled', () => {
    const { stream, handlers, seen } = createStream()
    expect(seen()).to.deep.equal([])
    stream.handle(handlers)
    expect(seen()).to.deep.equal(['read'])
    stream.received(Buffer.from('a'))
    expect(seen()).to.deep.equal(['message a', 'read'])
  })

  it('reads nothing while paused', () => {
    const { stream, seen } = createHandledStream()
    stream.pause()
    stream.received(Buffer.from('a'))
    expect(seen()).to.deep.equal(['message a'])
    stream.resume()
    stream.resume()
    expect(seen()).to.deep.equal(['read'])
  })

  it('continues sending after the peer has ended', () => {
    const { stream, seen } = createHandledStream()
    stream.peerEnded()
    stream.peerEnded()
    stream.resume()
    stream.send('a')
    expect(seen()).to.deep.equal(['end', 'write a'])
  })

  it('closes once, and neither sends nor delivers anything afterwards', () => {
    const { stream, seen, done } = createHandledStream()
    stream.send('a')
    stream.send('b')
    seen()
    stream.closed(undefined)
    stream.closed(undefined)
    stream.received(Buffer.from('a'))
    stream.peerEnded()
    done()
    stream.end()
    stream.destroy('late')
    stream.resume()
    expect(stream.send('c')).to.equal(true)
    expect(seen()).to.deep.equal(['close in order'])
  })

  it('aborts the transport immediately on destroy, and calls `close` asynchronously', async () => {
    const { stream, seen, done } = createHandledStream()
    stream.send('a')
    stream.send('b')
    seen()
    stream.destroy('enough')
    stream.destroy('again')
    expect(seen()).to.deep.equal([`abort ${status.ABORTED} enough`])
    await Promise.resolve()
    expect(seen()).to.deep.equal(['close CANCELLED'])
    stream.closed(undefined)
    done()
    expect(seen()).to.deep.equal([])
  })

  it('is destroyed by a malformed message', async () => {
    const { stream, seen } = createHandledStream()
    stream.received(Buffer.from('!'))
    await Promise.resolve()
    expect(seen()).to.deep.equal([`abort ${status.INVALID_ARGUMENT} no message`, 'close CANCELLED'])
  })

  it('is destroyed by a message too large to send', async () => {
    const { stream, seen } = createHandledStream({ maxMessageBytes: 3 })
    stream.send('abc')
    stream.send('abcd')
    await Promise.resolve()
    expect(seen()).to.deep.equal([
      'write abc',
      `abort ${status.RESOURCE_EXHAUSTED} a message of 4 bytes is larger than maxMessageBytes (3)`,
      'close OVERSIZE'
    ])
  })

  it('can be destroyed from within a message handler', async () => {
    const { stream, handlers, seen } = createStream()
    let closedWith: NetworkError | undefined
    stream.handle({
      ...handlers,
      message: () => {
        stream.destroy('enough')
      },
      close: (error) => {
        closedWith = error
      }
    })
    seen()
    stream.received(Buffer.from('a'))
    expect(seen()).to.deep.equal([`abort ${status.ABORTED} enough`])
    expect(closedWith).to.equal(undefined)
    await Promise.resolve()
    expect(closedWith?.message).to.contain('enough')
  })

  it('reports an exception in a handler to the transport', () => {
    const { stream, handlers, thrown } = createStream()
    const broken = new Error('broken')
    stream.handle({
      ...handlers,
      message: () => {
        throw broken
      }
    })
    stream.received(Buffer.from('a'))
    expect(thrown).to.deep.equal([broken])
  })

  it('accepts handlers only once', () => {
    const { stream, handlers } = createHandledStream()
    expect(() => {
      stream.handle(handlers)
    }).to.throw(AssertionError, 'must be called only once')
  })
})
