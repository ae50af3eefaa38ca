// Answers reflection requests in a thread of its own, which begins with the first request. Loading the library and the
// descriptors would hold the event loop for several hundred milliseconds.

import type { ServiceDefinition, UntypedServiceImplementation } from '@grpc/grpc-js'
import type { MessageTypeDefinition, PackageDefinition } from '@grpc/proto-loader'

import { getOrCreate } from '../base/maps.ts'
import { CalledThread, serveThread } from '../os/thread.ts'

export interface ReflectionRequest {
  /** Full names of the services that the server has. */
  readonly services: readonly string[]
  /** The method, which tells the version of the protocol. */
  readonly path: string
  readonly bytes: Uint8Array
}

export type ReflectionAnswer = { readonly response: Uint8Array } | { readonly malformed: string }

/** Shared by all servers in the process. */
let thread: CalledThread | undefined

export async function reflect(request: ReflectionRequest): Promise<ReflectionAnswer> {
  if (thread === undefined || thread.hasEnded) thread = new CalledThread(import.meta.url)
  // A view would take the whole buffer that it is part of to the thread.
  return (await thread.call('reflect', { ...request, bytes: new Uint8Array(request.bytes) })) as ReflectionAnswer
}

/** One version of the service, as the library registers it with a server. */
interface Version {
  readonly definition: ServiceDefinition[string]
  readonly handle: (stream: unknown) => void
}

let descriptors: Promise<PackageDefinition> | undefined

/** List of services -> the versions by their path. */
const byServices = new Map<string, Promise<ReadonlyMap<string, Version>>>()

async function answer({ bytes, path, services }: ReflectionRequest): Promise<ReflectionAnswer> {
  const { definition, handle } = (await getOrCreate(byServices, services.join(' '), () => load(services))).get(path)!
  let request: unknown
  try {
    request = definition.requestDeserialize(Buffer.from(bytes))
  } catch (error) {
    return { malformed: String(error) }
  }
  // The library's handler writes one response for each request, at once.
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

async function load(services: readonly string[]): Promise<ReadonlyMap<string, Version>> {
  const { ReflectionService } = await import('@grpc/reflection')
  const { protoPath: healthProto } = await import('grpc-health-check')
  const { packageDefinition } = await import('./package-definition.ts')
  descriptors ??= withMapEntries(packageDefinition([healthProto]))
  const versions = new Map<string, Version>()
  // The library can only add itself to a server, so this one records what it adds.
  const recorder = {
    addService: (definitions: ServiceDefinition, handlers: UntypedServiceImplementation) => {
      for (const [name, definition] of Object.entries(definitions)) {
        versions.set(definition.path, { definition, handle: handlers[name] as Version['handle'] })
      }
    }
  }
  new ReflectionService(await descriptors, { services: [...services] }).addToServer(recorder)
  return versions
}

interface FieldShape {
  typeName?: string | null
}
interface MessageShape {
  name?: string | null
  readonly field?: FieldShape[] | null
  readonly nestedType?: (MessageShape & { readonly options?: { readonly mapEntry?: boolean | null } | null })[] | null
}

/**
 * Corrects the names of map entries: protobufjs calls the type behind a map field `sizes` Sizes instead of SizesEntry,
 * and tools written in Go refuse such a file.
 */
async function withMapEntries(definitions: PackageDefinition): Promise<PackageDefinition> {
  const { FileDescriptorProto } = (await import('protobufjs/ext/descriptor.js')).default
  // Every message has the same list of files, and reflection needs nothing else.
  const message = Object.values(definitions).find((one) => 'fileDescriptorProtos' in one) as MessageTypeDefinition<
    object,
    object
  >
  const fileDescriptorProtos = message.fileDescriptorProtos.map((bytes) => {
    const file = FileDescriptorProto.decode(bytes) as { readonly messageType?: MessageShape[] | null }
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
  return { files: { ...message, fileDescriptorProtos } }
}

serveThread(import.meta.url, () => ({ reflect: answer }))
