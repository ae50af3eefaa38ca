// Detects clients that use another protocol on the Kafka port, from the four bytes that should be the frame length.

const HTTP_METHODS = new Set(['GET ', 'POST', 'HEAD', 'PUT ', 'OPTI', 'DELE', 'PATC', 'CONN'])
const HTTP2_PREFACE = 'PRI '
const TLS_HANDSHAKE = 0x1603

/** Returns the name of the detected protocol, or undefined if the bytes may just be an invalid Kafka frame length. */
export function detectProtocol(length: number): string | undefined {
  if (length >>> 16 === TLS_HANDSHAKE) return 'TLS'
  const text = String.fromCharCode(length >>> 24, (length >>> 16) & 0xff, (length >>> 8) & 0xff, length & 0xff)
  if (text === HTTP2_PREFACE) return 'HTTP/2 (gRPC uses a separate port)'
  return HTTP_METHODS.has(text) ? 'HTTP' : undefined
}
