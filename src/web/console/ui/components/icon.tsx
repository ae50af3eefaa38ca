// The console's icons: strokes on a 16 × 16 grid, in the current text color.

const CIRCLE = 'M14.25 8a6.25 6.25 0 1 1-12.5 0 6.25 6.25 0 0 1 12.5 0Z'
const PATHS = {
  overview: 'M2.5 2.5h4.5v6H2.5ZM9.5 2.5h4v3h-4ZM9.5 8h4v5.5h-4ZM2.5 11H7v2.5H2.5Z',
  broker: 'M2.5 2.5h11V7h-11ZM2.5 9h11v4.5h-11ZM5 4.75h.01M5 11.25h.01',
  controller: 'M8 1.75 13.5 4.9v6.2L8 14.25 2.5 11.1V4.9ZM9.5 8a1.5 1.5 0 1 1-3 0 1.5 1.5 0 0 1 3 0Z',
  topic: 'M8 2 14 5 8 8 2 5ZM2 8l6 3 6-3M2 11l6 3 6-3',
  group:
    'M8.25 5.25a2.25 2.25 0 1 1-4.5 0 2.25 2.25 0 0 1 4.5 0ZM1.75 13.25c0-4.5 8.5-4.5 8.5 0M10.5 3.2a2.2 2.2 0 0 1 0 4.1M12 10c1.4.5 2.25 1.6 2.25 3.25',
  schema: 'M5.5 2.5C2 2.5 5.5 8 2 8c3.5 0 0 5.5 3.5 5.5M10.5 2.5C14 2.5 10.5 8 14 8c-3.5 0 0 5.5-3.5 5.5',
  queue: 'M2.5 4v8M5.5 4v8M8.5 8H14M11.5 5.5 14 8l-2.5 2.5',
  transaction: 'M5 2.5H2.5v11H5M11 2.5h2.5v11H11M5.5 8.2l1.8 1.8 3.2-3.8',
  move: 'M2.5 5h11M11 2.5 13.5 5 11 7.5M13.5 11h-11M5 8.5 2.5 11 5 13.5',
  bucket: 'M2.5 4c0-2.3 11-2.3 11 0s-11 2.3-11 0l1.5 8.5c.3 1.8 7.7 1.8 8 0L13.5 4',
  lock: 'M3.5 7h9v6.5h-9ZM5.5 7V5a2.5 2.5 0 0 1 5 0v2',
  history: `${CIRCLE}M8 4.5V8l2.5 1.5`,
  search: 'M11.5 7a4.5 4.5 0 1 1-9 0 4.5 4.5 0 0 1 9 0ZM10.3 10.3 13.75 13.75',
  plus: 'M8 3v10M3 8h10',
  close: 'M4 4l8 8M12 4l-8 8',
  check: 'M3 8.5 6.5 12 13 4.5',
  ok: `${CIRCLE}M5.3 8.2l1.9 1.9 3.5-4`,
  info: `${CIRCLE}M8 7.5V11M8 5h.01`,
  warn: 'M8 2 14.5 13.5h-13ZM8 6.5v3M8 11.5h.01',
  danger: `${CIRCLE}M8 4.75V8.5M8 11h.01`,
  left: 'M10 3.5 5.5 8 10 12.5',
  right: 'M6 3.5 10.5 8 6 12.5',
  up: 'M8 13V3M4.5 6.5 8 3l3.5 3.5',
  down: 'M8 3v10M4.5 9.5 8 13l3.5-3.5',
  copy: 'M5.5 5.5h8v8h-8ZM10.5 3.5v-1h-8v8h1',
  trash: 'M2.5 4.5h11M6 4.5v-2h4v2M4 4.5l.5 9h7l.5-9',
  edit: 'M2.5 13.5l.7-3L11 2.7 13.3 5l-7.8 7.8Z',
  download: 'M8 2.5v8M4.5 7 8 10.5 11.5 7M2.5 13.5h11',
  play: 'M4.5 2.75 13 8l-8.5 5.25Z',
  pause: 'M5.5 3v10M10.5 3v10',
  refresh: 'M13.5 8a5.5 5.5 0 1 1-1.8-4.1L13.5 5.5M13.5 2.5v3h-3',
  menu: 'M2.5 4h11M2.5 8h11M2.5 12h11',
  logout: 'M6.5 2.5h-4v11h4M6.5 8H14M11 5l3 3-3 3',
  eye: 'M1.5 8C4.5 2.2 11.5 2.2 14.5 8 11.5 13.8 4.5 13.8 1.5 8ZM9.75 8a1.75 1.75 0 1 1-3.5 0 1.75 1.75 0 0 1 3.5 0Z',
  light:
    'M10.75 8a2.75 2.75 0 1 1-5.5 0 2.75 2.75 0 0 1 5.5 0ZM8 1.5v1M8 13.5v1M1.5 8h1M13.5 8h1M3.4 3.4l.7.7M11.9 11.9l.7.7M3.4 12.6l.7-.7M11.9 4.1l.7-.7',
  dark: 'M13.5 9.5A5.75 5.75 0 1 1 6.5 2.5a5.2 5.2 0 0 0 7 7Z',
  system: 'M2 3h12v8H2ZM5.5 13.5h5M8 11v2.5',
  empty: 'M2 9l2-6h8l2 6v4H2ZM2 9h3.5l1 1.5h3l1-1.5H14'
}

export type IconName = keyof typeof PATHS

/** A decorative icon. The surrounding element must have a text or label of its own. */
export function Icon({ name }: { readonly name: IconName }) {
  return (
    <svg class="icon" viewBox="0 0 16 16" aria-hidden="true">
      <path d={PATHS[name]} />
    </svg>
  )
}

/** The product's logo and name. */
export function Logo() {
  return (
    <span class="logo">
      <svg viewBox="0 0 24 24" aria-hidden="true">
        <rect width="24" height="24" rx="6" />
        <path d="M4.5 7.5h6c4 0 3 5 7 5h2M4.5 11.5h4c4 0 3 5 7 5h4M4.5 16.5h3.5" />
      </svg>
      Weir
    </span>
  )
}
