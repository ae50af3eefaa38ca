// Inline content: times, commands, and text that can be copied.

import { formatAgo, formatTime } from '../format.ts'
import { Button } from './button.tsx'
import { showToast } from './toast.tsx'

/** Shows the time since `timeMs`, with the exact time as a tooltip. It is updated when its parent renders. */
export function Ago({ timeMs }: { readonly timeMs: number }) {
  return (
    <span class="nowrap" title={formatTime(timeMs, { millis: true })}>
      {formatAgo(timeMs)}
    </span>
  )
}

/** Shows a message of the cluster, with the parts in backticks as code. */
export function Prose({ text }: { readonly text: string }) {
  return <>{text.split(/`([^`]+)`/).map((part, index) => (index % 2 === 0 ? part : <code key={index}>{part}</code>))}</>
}

export function CopyButton({ text, label = 'Copy' }: { readonly text: string; readonly label?: string }) {
  // Browsers offer the clipboard only over HTTPS and on loopback addresses.
  if (!window.isSecureContext) return null
  const copy = () =>
    void navigator.clipboard.writeText(text).then(
      () => showToast('Copied'),
      () => showToast('The browser denied access to the clipboard', 'warn')
    )
  return <Button variant="ghost" small icon="copy" label={label} onClick={copy} />
}

/** Quotes a name for a POSIX shell, so that a suggested command treats it as one argument. */
export function shellQuote(word: string): string {
  return /^[\w.:=@/-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`
}

/** A shell command with a copy button. Pass users' names through `shellQuote`. */
export function Command({ text }: { readonly text: string }) {
  return (
    <div class="command">
      <code>{text}</code>
      <CopyButton text={text} label="Copy the command" />
    </div>
  )
}
