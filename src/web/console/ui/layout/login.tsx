// The login form. It replaces the requested page and keeps its URL, so that page appears after logging in.

import { useEffect, useRef, useState } from 'preact/hooks'

import { Button } from '../components/button.tsx'
import { Segmented, TextField } from '../components/form.tsx'
import { Logo } from '../components/icon.tsx'
import { ErrorNotice, Notice } from '../components/states.tsx'
import { api } from '../data/api.ts'
import { useSession } from '../data/session.ts'
import { useAction } from '../data/use-action.ts'

const METHOD_LABELS = { password: 'Password', token: 'Token' }

export function Login() {
  const { methods, brokerId, version } = useSession()
  const [method, setMethod] = useState(methods[0])
  const [user, setUser] = useState('')
  const [secret, setSecret] = useState('')
  const form = useRef<HTMLFormElement>(null)
  const login = useAction(() =>
    api.post('/session', method === 'token' ? { token: secret.trim() } : { user, password: secret })
  )
  useEffect(() => {
    document.title = 'Log in · Weir'
    form.current?.querySelector<HTMLElement>('.input')?.focus()
  }, [])
  return (
    <main class="centered">
      <Logo />
      <form
        ref={form}
        class="card login stack"
        onSubmit={(event) => {
          event.preventDefault()
          login.run()
        }}
      >
        <div>
          <h1>Log in</h1>
          <p class="muted">The console acts with the permissions of your cluster user.</p>
        </div>
        {method === undefined && (
          <Notice tone="warn">
            This broker accepts only client certificates. Import yours into the browser, and reload the page.
          </Notice>
        )}
        {method !== undefined && methods.length > 1 && (
          <Segmented
            label="Login method"
            value={method}
            options={methods.map((value) => ({ value, label: METHOD_LABELS[value] }))}
            onChange={(value) => {
              setMethod(value)
              setSecret('')
              login.clearError()
            }}
          />
        )}
        {method === 'password' && (
          <TextField label="User" autoComplete="username" required value={user} onChange={setUser} />
        )}
        {method !== undefined && (
          <TextField
            label={method === 'token' ? 'Access token' : 'Password'}
            type="password"
            autoComplete={method === 'token' ? 'off' : 'current-password'}
            required
            value={secret}
            onChange={setSecret}
          />
        )}
        <ErrorNotice error={login.error} />
        <Button type="submit" variant="primary" disabled={method === undefined} pending={login.pending}>
          Log in
        </Button>
      </form>
      <p class="muted">
        Broker {brokerId} · Weir {version}
      </p>
    </main>
  )
}
