// Notices that apply to every page: the serving broker is unreachable, or the console is read-only.

import { useLocation } from 'preact-iso/router'

import { Icon } from '../components/icon.tsx'
import { Notice } from '../components/states.tsx'
import { unreachableSince } from '../data/api.ts'
import { useSession } from '../data/session.ts'
import { useStore } from '../data/store.ts'
import { formatTime } from '../format.ts'

export function Banners() {
  const { brokerId, readOnly, readOnlyReason } = useSession()
  const { url } = useLocation()
  const sinceMs = useStore(unreachableSince)
  const others: { id: number; origin: string }[] = []
  return (
    <>
      {sinceMs !== undefined && (
        <div class="banner">
          <Notice tone="warn" title={`Broker ${brokerId}, which serves this console, is unreachable.`}>
            The data below is from before {formatTime(sinceMs).slice(11)}. Reconnecting…
            {others.length > 0 && ' Or open this page on '}
            {others.map(({ id, origin }, index) => (
              <span key={id}>
                {index > 0 && ', '}
                <a href={origin + url}>broker {id}</a>
              </span>
            ))}
          </Notice>
        </div>
      )}
      {readOnly && (
        <p class="read-only">
          <Icon name="eye" />
          <span>{readOnlyReason}</span>
        </p>
      )}
    </>
  )
}
