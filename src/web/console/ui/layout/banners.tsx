// Notices that apply to every page: the serving broker is unreachable, or the console is read-only.

import { useLocation } from 'preact-iso/router'

import type { Consoles } from '../../api/cluster.ts'
import { Icon } from '../components/icon.tsx'
import { Notice } from '../components/states.tsx'
import { unreachableSince } from '../data/api.ts'
import { useSession } from '../data/session.ts'
import { useStore } from '../data/store.ts'
import { useQuery } from '../data/use-query.ts'
import { formatTime } from '../format.ts'
import { BASE } from '../paths.ts'

/** The other brokers' addresses must be known before this broker fails. They rarely change. */
const CONSOLES_POLL_MS = 300_000

export function Banners() {
  const { brokerId, readOnly, readOnlyReason } = useSession()
  const { url } = useLocation()
  const sinceMs = useStore(unreachableSince)
  const consoles = useQuery<Consoles>('/consoles', {}, { intervalMs: CONSOLES_POLL_MS }).data ?? []
  const others = consoles.filter(({ id }) => id !== brokerId)
  return (
    <>
      {sinceMs !== undefined && (
        <div class="banner">
          <Notice tone="warn" title={`Broker ${brokerId}, which serves this console, is unreachable.`}>
            The data below is from before {formatTime(sinceMs).slice(11)}. Reconnecting…
            {others.length > 0 && ' Or open this page on '}
            {others.map(({ id, httpAddress }, index) => (
              <span key={id}>
                {index > 0 && ', '}
                <a href={`${location.protocol}//${httpAddress}/console${url.slice(BASE.length)}`}>broker {id}</a>
              </span>
            ))}
          </Notice>
        </div>
      )}
      {readOnly && (
        <p class="read-only">
          <Icon name="eye" />
          <span>
            <strong>The console is read-only:</strong> {readOnlyReason}.
          </span>
        </p>
      )}
    </>
  )
}
