// The standard reflection service, for tools such as grpcurl. Its library and the descriptors take long to load, so
// they are loaded on the first request.

import type { Server, ServerDuplexStream, UntypedServiceImplementation, ServiceDefinition } from '@grpc/grpc-js'
import type { MessageTypeDefinition, PackageDefinition } from '@grpc/proto-loader'

import { noop } from '../base/async.ts'
import type { ErrorBoundary } from '../error-boundary.ts'
import type { ErrorResponses } from './error-responses.ts'
import { after } from './time.ts'

const PAUSE_MS = 5
/** The gRPC status code. */
const INVALID_ARGUMENT = 3

/** Tools use one or the other version. */
const METHODS = [
  '/grpc.reflection.v1.ServerReflection/ServerReflectionInfo',
  '/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo'
]

type Bytes = ServerDuplexStream<Buffer, Buffer>

/** One version of the service, as the library registers it with a server. */
interface Loaded {
  readonly definition: ServiceDefinition[string]
  readonly answer: (stream: unknown) => void
}

let descriptors: PackageDefinition | undefined

/** List of services -> the loaded handlers, which have no state and are shared by all servers in the process. */
const byServices = new Map<string, Promise<ReadonlyMap<string, Loaded>>>()

/** Describes `services` (full names) and the types that they use. */
export function addReflection(
  server: Pick<Server, 'register'>, services: readonly string[], errors: ErrorResponses): void {
  const key = services.join(' ')
  for (const path of METHODS) {
    const take = (stream: Bytes) => {
      // A caller that went away needs no response.
      stream.on('error', noop)
      const loading = byServices.get(key) ?? load(services)
      byServices.set(key, loading)
      const boundary = errors.boundary(path, (how) => { stream.emit('error', how) })
      boundary.spawn(loading.then((loaded) => { answer(loaded.get(path)!, stream, boundary) }))
    }
    server.register(path, take, same, same, 'bidi')
  }
}

function same(bytes: Buffer): Buffer { return bytes }

/** Lets heartbeats pass between the steps of loading. In one piece it could last as long as a broker's session. */
async function thenPause<T>(step: T | Promise<T>): Promise<T> {
  const result = await step
  await new Promise<void>((resolve) => { after(PAUSE_MS, resolve) })
  return result
}

async function load(services: readonly string[]): Promise<ReadonlyMap<string, Loaded>> {
  const { ReflectionService } = await thenPause(import('@grpc/reflection'))
  const { protoPath: healthProto } = await thenPause(import('grpc-health-check'))
  const { packageDefinition } = await thenPause(import('./package-definition.ts'))
  descriptors ??= await thenPause(withMapEntries(await thenPause(packageDefinition([healthProto]))))
  const loaded = new Map<string, Loaded>()
  // The library can only add itself to a server, so this one records what it adds.
  const recorder = {
    addService: (definitions: ServiceDefinition, handlers: UntypedServiceImplementation) => {
      for (const [name, definition] of Object.entries(definitions)) {
        loaded.set(definition.path, { definition, answer: handlers[name] as Loaded['answer'] })
      }
    }
  }
  new ReflectionService(descriptors, { services: [...services] }).addToServer(recorder)
  return loaded
}

interface FieldShape { typeName?: string | null }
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
  const message = Object.values(definitions)
    .find((one) => 'fileDescriptorProtos' in one) as MessageTypeDefinition<object, object>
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

/** Runs the library's handler on a stream of encoded messages. */
function answer({ definition, answer: handle }: Loaded, stream: Bytes, boundary: ErrorBoundary): void {
  handle({
    on: (event: string, listener: (value?: unknown) => void) => {
      const decoded = (bytes: Buffer) => {
        let request: unknown
        try {
          request = definition.requestDeserialize(bytes)
        } catch (error) {
          stream.emit('error', { code: INVALID_ARGUMENT, details: `invalid reflection request: ${String(error)}` })
          return
        }
        listener(request)
      }
      stream.on(event, boundary.guard(event === 'data' ? decoded : listener))
    },
    write: (message: unknown) => {
      // A response can be thousands of times larger than its request, so only one is buffered.
      stream.pause()
      stream.write(definition.responseSerialize(message), () => { stream.resume() })
    },
    end: () => { stream.end() }
  })
}
