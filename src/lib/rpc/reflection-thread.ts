// Handles reflection requests in a worker thread that starts with the first request. Loading the library and the
// descriptors would block the event loop for several hundred milliseconds.

import type { ServiceDefinition, UntypedServiceImplementation } from '@grpc/grpc-js'
import type { MessageTypeDefinition, PackageDefinition } from '@grpc/proto-loader'

import { getOrCreate } from '../base/maps.ts'
import { WorkerClient, serveThread } from '../os/thread.ts'

export interface ReflectionRequest {
  /** The fully qualified names of the server's services. */
  readonly services: readonly string[]
  /** The method path, which determines the version of the reflection protocol. */
  readonly path: string
  readonly bytes: Uint8Array
}

export type ReflectionResult = { readonly response: Uint8Array } | { readonly malformed: string }

/** The worker thread, shared by all servers in the process. */
let thread: WorkerClient | undefined

export async function reflect(request: ReflectionRequest): Promise<ReflectionResult> {
  if (thread === undefined || thread.hasExited) thread = new WorkerClient(import.meta.url)
  // Copy the bytes, because posting a view would clone its entire underlying buffer.
  return (await thread.call('reflect', { ...request, bytes: new Uint8Array(request.bytes) })) as ReflectionResult
}

/** One version of the reflection service, as registered by the library. */
interface ReflectionVersion {
  readonly definition: ServiceDefinition[string]
  readonly handle: (stream: unknown) => void
}

let descriptors: Promise<PackageDefinition> | undefined

/**
 * A cache of reflection handlers. The outer key is the list of services to describe, and the inner key is the path of
 * the reflection method.
 */
const byServices = new Map<string, Promise<ReadonlyMap<string, ReflectionVersion>>>()

async function handleRequest({ bytes, path, services }: ReflectionRequest): Promise<ReflectionResult> {
  const { definition, handle } = (await getOrCreate(byServices, services.join(' '), () => load(services))).get(path)!
  let request: unknown
  try {
    request = definition.requestDeserialize(Buffer.from(bytes))
  } catch (error) {
    return { malformed: String(error) }
  }
  // The library's handler synchronously writes one response per request.
  let response: unknown
  handle({
    on: (event: string, listener: (value: unknown) => void) => {
      if (event === 'data') listener(request)
    },
    write: (message: unknown) => {
      response = message
    }
  })
  return { response: new Uint8Array(definition.responseSerialize(response)) }
}

async function load(services: readonly string[]): Promise<ReadonlyMap<string, ReflectionVersion>> {
  const { healthProto, ReflectionService } = await import('./reflection-package.ts')
  const { errorInfoDefinition, packageDefinition } = await import('./package-definition.ts')
  descriptors ??= withMapEntries([packageDefinition([healthProto]), errorInfoDefinition()])
  const versions = new Map<string, ReflectionVersion>()
  // The library exposes its handlers only by registering them with a server, so a stub server captures them.
  const recorder = {
    addService: (definitions: ServiceDefinition, handlers: UntypedServiceImplementation) => {
      for (const [name, definition] of Object.entries(definitions)) {
        versions.set(definition.path, { definition, handle: handlers[name] as ReflectionVersion['handle'] })
      }
    }
  }
  new ReflectionService(await descriptors, { services: [...services] }).addToServer(recorder)
  return versions
}

interface FieldShape {
  typeName?: string | null
}
interface ReflectionMessage {
  name?: string | null
  readonly field?: FieldShape[] | null
  readonly nestedType?:
    | (ReflectionMessage & { readonly options?: { readonly mapEntry?: boolean | null } | null })[]
    | null
}

/**
 * Fixes the type names of map entries. For a map field `sizes`, protobufjs names the entry type Sizes instead of
 * SizesEntry, and tools written in Go reject such a descriptor.
 */
async function withMapEntries(packages: readonly PackageDefinition[]): Promise<PackageDefinition> {
  const { FileDescriptorProto } = (await import('protobufjs/ext/descriptor.js')).default
  // Reflection needs only the list of file descriptors. Every message definition has the same list, so take the first.
  const messages = packages.map(
    (definitions) =>
      Object.values(definitions).find((one) => 'fileDescriptorProtos' in one) as MessageTypeDefinition<object, object>
  )
  const files = messages.flatMap((message) => message.fileDescriptorProtos)
  const fileDescriptorProtos = files.map((bytes) => {
    const file = FileDescriptorProto.decode(bytes) as { readonly messageType?: ReflectionMessage[] | null }
    for (const { field, nestedType } of file.messageType ?? []) {
      for (const entry of nestedType ?? []) {
        const { name } = entry
        if (entry.options?.mapEntry !== true || typeof name !== 'string' || name.endsWith('Entry')) continue
        entry.name = `${name}Entry`
        for (const one of field ?? []) if (one.typeName === name) one.typeName = entry.name
      }
    }
    return Buffer.from(FileDescriptorProto.encode(file).finish())
  })
  return { files: { ...messages[0]!, fileDescriptorProtos } }
}

serveThread(import.meta.url, () => ({ reflect: handleRequest }))
