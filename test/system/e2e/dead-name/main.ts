// Runs in network and mount namespaces whose DNS server never responds. While requests wait for the bucket's name, it
// resolves a name from the hosts file, and prints which of the two came first.

import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'

import { systemResolver } from '../../../../src/lib/os/host-resolver.ts'
import { openObjectStore } from '../../../../src/lib/os/object-store/threaded-store.ts'

const server = createSocket('udp4').bind(53, '127.0.0.1')
await once(server, 'listening')
// A broker has a store, with its own thread, for each URL that it reads.
const stores = ['own', 'restored'].map((name) =>
  openObjectStore({ url: `s3://${name}`, endpoint: 'http://bucket.invalid:9000', region: 'us-east-1' })
)
const request = { prefix: '', isShallow: false, token: undefined }
const lists = [...stores, ...stores, ...stores].map((store) => store.list(request, new AbortController().signal))
await once(server, 'message')
await sleep(2_000)
const first = await Promise.race([
  systemResolver.resolve('controller.invalid').then(({ addresses }) => `resolved ${addresses[0]?.address}`),
  Promise.race(lists).catch((error: unknown) => `waited for the bucket: ${String(error)}`)
])
console.log(first)
