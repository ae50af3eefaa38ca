// The JSON types of /console/api/session.

export type LoginMethod = 'password' | 'token'

export interface Session {
  /** The user on whose behalf the console acts. Null before login, and if the cluster does not authenticate clients. */
  readonly user: string | null
  /** True if the cluster authenticates clients. While `user` is null, all other routes then respond with 401. */
  readonly loginRequired: boolean
  /** How the user authenticated. A user with a client certificate needs no login and cannot log out. */
  readonly authenticatedBy?: LoginMethod | 'certificate'
  /** Empty if users can authenticate only with a client certificate. */
  readonly methods: readonly LoginMethod[]
  readonly readOnly: boolean
  readonly readOnlyReason?: string
  /** The broker that serves this console. */
  readonly brokerId: number
  readonly version: string
}

export type Credentials = { readonly user: string; readonly password: string } | { readonly token: string }
