// The choice between the light and the dark theme. The browser stores it, and the default follows the system.

import { Store } from '../data/store.ts'

const THEMES = ['system', 'light', 'dark'] as const
const STORAGE_KEY = 'weir.theme'
const prefersDark = matchMedia('(prefers-color-scheme: dark)')

/** Runs `use` on the local storage. Returns undefined if the browser's privacy settings block the storage. */
function withStorage<T>(use: (storage: Storage) => T): T | undefined {
  try {
    return use(localStorage)
  } catch (error) {
    if (error instanceof DOMException) return undefined
    throw error
  }
}

const stored = withStorage((storage) => storage.getItem(STORAGE_KEY))
export const theme = new Store(THEMES.find((name) => name === stored) ?? 'system')
/** The theme in effect. */
export const colorScheme = new Store<'light' | 'dark'>('light')

export function applyTheme(): void {
  document.documentElement.dataset['theme'] = theme.value
  colorScheme.set(theme.value === 'system' ? (prefersDark.matches ? 'dark' : 'light') : theme.value)
}

export function selectNextTheme(): void {
  theme.set(THEMES[(THEMES.indexOf(theme.value) + 1) % THEMES.length]!)
  withStorage((storage) => storage.setItem(STORAGE_KEY, theme.value))
  applyTheme()
}

prefersDark.addEventListener('change', applyTheme)
