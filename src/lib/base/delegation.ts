// The wire format of a delegated call, which a broker or its console makes with its certificate on behalf of a user.
//
// A delegated call has its own method path, at which no handler ever runs with the permissions of a node. A header alone
// would not be safe, because a node of an earlier release would ignore it and authorize the call as the broker's own.

const PATH_SUFFIX = ':delegated'
const SCHEME = 'Delegated'

export interface DelegatedUser {
  readonly name: string
  /** The IP address of the user's client. */
  readonly host: string
}

export function delegatedPath(path: string): string {
  return path + PATH_SUFFIX
}

/** Returns a method whose calls are made on behalf of `user`, on a connection that several users may share. */
export function delegatedMethod<M extends { readonly path: string }>(method: M, user: DelegatedUser): M {
  return { ...method, path: delegatedPath(method.path), authorization: delegationHeader(user) }
}

/** Returns the value of the `authorization` header of a delegated call. */
export function delegationHeader({ host, name }: DelegatedUser): string {
  return [SCHEME, ...[name, host].map((text) => Buffer.from(text).toString('base64url'))].join(' ')
}

/** Returns undefined if the header is absent or malformed. */
export function parseDelegationHeader(header: string | undefined): DelegatedUser | undefined {
  const [, scheme, name, host] = /^(\w+) ([\w-]+) ([\w-]+)$/.exec(header ?? '') ?? []
  if (scheme !== SCHEME || name === undefined || host === undefined) return undefined
  return { name: Buffer.from(name, 'base64url').toString(), host: Buffer.from(host, 'base64url').toString() }
}
