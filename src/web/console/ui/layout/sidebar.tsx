// The main navigation, with the user and the theme switch. On a narrow screen it folds into a menu.

import { useLocation } from 'preact-iso/router'
import { useEffect, useState } from 'preact/hooks'

import { Badge } from '../components/badge.tsx'
import { Button } from '../components/button.tsx'
import { Icon, Logo } from '../components/icon.tsx'
import { showToast } from '../components/toast.tsx'
import { api } from '../data/api.ts'
import { useSession } from '../data/session.ts'
import { useStore } from '../data/store.ts'
import { useAction } from '../data/use-action.ts'
import { NAVIGATION } from '../pages/all.ts'
import { paths } from '../paths.ts'
import { selectNextTheme, theme } from './theme.ts'

/** Reloads the page, which discards the user's data. It never resolves, so that no query is repeated without a session. */
async function logOut(): Promise<void> {
  await api.delete('/session')
  await new Promise(() => location.reload())
}

function Account() {
  const { user, brokerId, version, authenticatedBy } = useSession()
  const themeName = useStore(theme)
  const logout = useAction(logOut)
  useEffect(() => {
    if (logout.error) showToast(`Could not log out: ${logout.error.message}`, 'danger')
  }, [logout.error])
  return (
    <div class="account">
      <div class="account-text">
        <span class="truncate" title={user ?? undefined}>
          {user ?? 'No login required'}
        </span>
        <span class="muted truncate">
          Broker {brokerId} · v{version}
        </span>
      </div>
      <Button variant="ghost" small icon={themeName} label={`Theme: ${themeName}`} onClick={selectNextTheme} />
      {user !== null && authenticatedBy !== 'certificate' && (
        <Button variant="ghost" small icon="logout" label="Log out" onClick={logout.run} />
      )}
    </div>
  )
}

export function Sidebar() {
  const { path } = useLocation()
  const { readOnly } = useSession()
  const [isOpen, setOpen] = useState(false)
  useEffect(() => setOpen(false), [path])
  const current = NAVIGATION.findLast(({ href }) => `${path}/`.startsWith(href.replace(/\/?$/, '/')))
  return (
    <header class={isOpen ? 'sidebar open' : 'sidebar'}>
      <a class="skip-link" href="#content">
        Skip to content
      </a>
      <div class="sidebar-top">
        <a href={paths.overview}>
          <Logo />
        </a>
        {readOnly && <Badge>Read-only</Badge>}
        <span class="menu-button">
          <Button
            variant="ghost"
            icon={isOpen ? 'close' : 'menu'}
            label="Menu"
            expanded={isOpen}
            onClick={() => setOpen(!isOpen)}
          />
        </span>
      </div>
      <nav aria-label="Main">
        {NAVIGATION.map((item) => (
          <a key={item.href} href={item.href} aria-current={item === current ? 'page' : undefined}>
            <Icon name={item.icon} />
            {item.label}
          </a>
        ))}
      </nav>
      <Account />
    </header>
  )
}
