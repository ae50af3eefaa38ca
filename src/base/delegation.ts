// The wire format of a delegated call, which a broker's console makes with the broker's certificate on behalf of a user.
//
// A delegated call has its own method path, at which no handler ever runs with the permissions of a node. A header alone
// would not be safe, because a node of an earlier release would ignore it and authorize the call as the broker's own.

const PATH_SUFFIX = ':delegated'
const SCHEME = 'Delegated'

export interface DelegatedUser {
  readonly name: string
  /** The IP address of the user's browser. */
  readonly host: string
}

export function delegatedPath(path: string): string {
  return path + PATH_SUFFIX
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
