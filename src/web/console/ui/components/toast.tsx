// Short confirmations that appear in a corner and disappear by themselves.

import { Store, useStore } from '../data/store.ts'
import { Icon } from './icon.tsx'

const VISIBLE_MS = 5000
const MAX_TOASTS = 3

interface Toast {
  readonly id: number
  readonly message: string
  readonly tone: 'ok' | 'info' | 'warn' | 'danger'
}

const toasts = new Store<readonly Toast[]>([])
let lastId = 0

export function showToast(message: string, tone: Toast['tone'] = 'ok'): void {
  const toast = { id: ++lastId, message, tone }
  toasts.set([...toasts.value, toast].slice(-MAX_TOASTS))
  window.setTimeout(() => toasts.set(toasts.value.filter((other) => other !== toast)), VISIBLE_MS)
}

export function Toasts() {
  return (
    <div class="toasts" aria-live="polite">
      {useStore(toasts).map(({ id, message, tone }) => (
        <div key={id} class={`toast tone-${tone}`}>
          <Icon name={tone} />
          {message}
        </div>
      ))}
    </div>
  )
}
