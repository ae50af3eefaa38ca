// The logged-in user and the console's mode.

import { createContext } from 'preact'
import { useContext } from 'preact/hooks'

import type { Session } from '../../api/session.ts'

export const SessionContext = createContext<Session | undefined>(undefined)

/** Returns the session. Pages are rendered only after it has loaded. */
export function useSession(): Session {
  return useContext(SessionContext)!
}
