// Stands in for Docker's DNS server inside a container. It responds to queries for IPv4 addresses from /etc/hosts, on
// the loopback port in its argument.

import { createSocket } from 'node:dgram'
import { lookup } from 'node:dns'

const HEADER_BYTES = 12
const TYPE_A = 1
/** A pointer to the question's name, the type A, the class IN, a TTL of 600 s, and the length of the address. */
const RECORD_PREFIX = [0xc0, HEADER_BYTES, 0, TYPE_A, 0, 1, 0, 0, 2, 88, 0, 4]

const socket = createSocket('udp4', (query, client) => {
  // The name of a service has one label.
  const nameEnd = query.indexOf(0, HEADER_BYTES)
  lookup(query.toString('ascii', HEADER_BYTES + 1, nameEnd), 4, (error, address) => {
    const isFound = error === null && query.readUInt16BE(nameEnd + 1) === TYPE_A
    const record = isFound ? [...RECORD_PREFIX, ...address.split('.').map(Number)] : []
    const response = Buffer.from([...query, ...record])
    // The flags of a successful response, and the number of records.
    response.writeUInt16BE(0x8180, 2)
    response.writeUInt16BE(Number(isFound), 6)
    socket.send(response, client.port, client.address)
  })
}).bind(Number(process.argv[2]), '127.0.0.1')
