// The root component. It loads the session, and then shows the login form or the page that the URL names.

import type { ComponentChildren } from 'preact'
import { LocationProvider, Route, Router, useLocation, useRoute } from 'preact-iso/router'
import { useEffect, useErrorBoundary } from 'preact/hooks'

import type { Session } from '../../api/session.ts'
import { LinkButton } from '../components/button.tsx'
import { Logo } from '../components/icon.tsx'
import { Page } from '../components/page.tsx'
import { Empty, Failure } from '../components/states.tsx'
import { Toasts } from '../components/toast.tsx'
import { rejectedRequests } from '../data/api.ts'
import { PermissionContext, usePermissions } from '../data/permissions.ts'
import { SessionContext } from '../data/session.ts'
import { useQuery } from '../data/use-query.ts'
import { clearSamples } from '../data/use-samples.ts'
import { PAGES, type PageRoute } from '../pages/all.ts'
import { BASE, fromSegment, paths } from '../paths.ts'
import { Banners } from './banners.tsx'
import { Login } from './login.tsx'
import { Sidebar } from './sidebar.tsx'

/** The links that the router handles. The browser handles all others, such as downloads from the API. */
const PAGE_LINKS = new RegExp(`^${BASE.replaceAll(/\W/g, '\\$&')}/(?!api/|assets/)`)

function NotFound() {
  return (
    <Page title="Page not found">
      <Empty
        icon="search"
        title="There is no page at this address"
        action={<LinkButton href={paths.overview}>Go to the overview</LinkButton>}
      />
    </Page>
  )
}

/** Contains an error in rendering a page, so that the navigation keeps working. */
function PageBoundary({ children }: { readonly children: ComponentChildren }) {
  const { url } = useLocation()
  const [error, reset] = useErrorBoundary((thrown) => {
    if (!(thrown instanceof URIError)) reportError(thrown)
  }) as [unknown, () => void]
  useEffect(() => reset, [url])
  if (error === undefined) return <>{children}</>
  if (error instanceof URIError) return <NotFound />
  return (
    <Page title="Internal error">
      <Empty icon="danger" tone="danger" title="The console failed to show this page">
        {String(error)}
      </Empty>
    </Page>
  )
}

/** Renders a page with the decoded parameters of its path. Its state is reset when any of them but `tab` changes. */
function RoutedPage({ page }: { readonly page: PageRoute }) {
  const entries = Object.entries<string | undefined>(useRoute().params)
  const params = Object.fromEntries(entries.map(([name, value]) => [name, value && fromSegment(value)]))
  const Component = page.component as (props: typeof params) => ComponentChildren
  const isPermitted = usePermissions(params['name'] ?? params['id'])
  return (
    <PermissionContext.Provider value={isPermitted}>
      <Component key={JSON.stringify([page.path, { ...params, tab: undefined }])} {...params} />
    </PermissionContext.Provider>
  )
}

/** Moves the focus to the new page if the element that had it is gone or belongs to the main navigation. */
function focusContent(): void {
  const content = document.querySelector<HTMLElement>('#content')
  if (!content?.contains(document.activeElement)) content?.focus({ preventScroll: true })
}

function focusSearchOnSlash(event: KeyboardEvent): void {
  const isTyping = (event.target as Element).closest('input, textarea, select, dialog') !== null
  const search = document.querySelector<HTMLElement>('input[type=search]')
  if (event.key !== '/' || event.ctrlKey || event.metaKey || isTyping || search === null) return
  event.preventDefault()
  search.focus()
}

function Shell() {
  useEffect(() => {
    document.addEventListener('keydown', focusSearchOnSlash)
    return () => {
      document.removeEventListener('keydown', focusSearchOnSlash)
      clearSamples()
    }
  }, [])
  return (
    <div class="shell">
      <Sidebar />
      <main id="content" tabIndex={-1}>
        <Banners />
        <PageBoundary>
          <Router onRouteChange={focusContent}>
            {PAGES.map((page) => (
              <Route key={page.path} path={BASE + page.path} component={RoutedPage} page={page} />
            ))}
            <Route default component={NotFound} />
          </Router>
        </PageBoundary>
        <Toasts />
      </main>
    </div>
  )
}

export function App() {
  const { data: session, error, refresh } = useQuery<Session>('/session', {}, { intervalMs: 0 })
  useEffect(() => rejectedRequests.subscribe(refresh), [])
  if (session === undefined) {
    return (
      <main class="centered">
        <Logo />
        {error && <Failure error={error} onRetry={refresh} />}
      </main>
    )
  }
  return (
    <SessionContext.Provider value={session}>
      <LocationProvider scope={PAGE_LINKS}>
        {session.loginRequired && session.user === null ? <Login /> : <Shell key={session.user} />}
      </LocationProvider>
    </SessionContext.Provider>
  )
}
