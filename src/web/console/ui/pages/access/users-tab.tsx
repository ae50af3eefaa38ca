// The users that log in with a password: their list, and the dialogs that create, change and delete them.

import { useState } from 'preact/hooks'

import type { User, UserRequest } from '../../../api/access.ts'
import { Badge } from '../../components/badge.tsx'
import { Button } from '../../components/button.tsx'
import { ConfirmDialog, FormDialog } from '../../components/dialog.tsx'
import { TextField } from '../../components/form.tsx'
import { Card } from '../../components/page.tsx'
import { Empty, Notice } from '../../components/states.tsx'
import { ListTable, type Column } from '../../components/table.tsx'
import { CopyButton } from '../../components/text.tsx'
import { showToast } from '../../components/toast.tsx'
import { api } from '../../data/api.ts'
import { useSession } from '../../data/session.ts'
import { useList, type ListPage } from '../../data/use-list.ts'
import { paths, withQuery } from '../../paths.ts'

const PASSWORD_BYTES = 18

export function UsersTab() {
  const list = useList<ListPage<User>>('/users', {}, { sort: 'name' })
  const session = useSession()
  const [dialog, setDialog] = useState<{ kind: 'set'; name?: string } | { kind: 'delete'; name: string }>()
  const close = () => setDialog(undefined)
  const columns: readonly Column<User>[] = [
    {
      header: 'User',
      sort: 'name',
      cell: ({ name }) => (
        <>
          <a href={withQuery(`${paths.access}/acls`, { q: `User:${name}` })} title="Show the ACLs of this user">
            {name}
          </a>{' '}
          {name === session.user && <Badge tone="info">you</Badge>}
        </>
      )
    },
    {
      header: 'Mechanisms',
      secondary: true,
      cell: ({ mechanisms }) => <span class="muted">{mechanisms.join(', ')}</span>
    },
    {
      header: 'Actions',
      actions: true,
      cell: ({ name }) => (
        <>
          <Button
            variant="ghost"
            small
            writes
            needs="alterCluster"
            icon="edit"
            label={`Change the password of ${name}`}
            onClick={() => setDialog({ kind: 'set', name })}
          />
          <Button
            variant="ghost"
            small
            writes
            needs="alterCluster"
            icon="trash"
            label={`Delete ${name}`}
            onClick={() => setDialog({ kind: 'delete', name })}
          />
        </>
      )
    }
  ]
  return (
    <Card flush>
      <ListTable
        list={list}
        label="Users"
        search="Filter users"
        toolbar={
          <>
            <span class="spacer" />
            <Button
              variant="primary"
              icon="plus"
              writes
              needs="alterCluster"
              onClick={() => setDialog({ kind: 'set' })}
            >
              Create user
            </Button>
          </>
        }
        columns={columns}
        rowKey={({ name }) => name}
        empty={
          <Empty icon="group" title="No users with a password">
            Clients that authenticate with a certificate or a token need no entry here.
          </Empty>
        }
      />
      {dialog?.kind === 'set' && <PasswordDialog user={dialog.name} onClose={close} />}
      {dialog?.kind === 'delete' && <DeleteDialog name={dialog.name} onClose={close} />}
    </Card>
  )
}

/** Creates a user, or changes the password of `user`. */
function PasswordDialog({ onClose, user }: { readonly user: string | undefined; readonly onClose: () => void }) {
  const [name, setName] = useState(user ?? '')
  const [password, setPassword] = useState('')
  const [isVisible, setVisible] = useState(false)
  const { loginRequired } = useSession()
  const generate = () => {
    const bytes = crypto.getRandomValues(new Uint8Array(PASSWORD_BYTES))
    setPassword(
      btoa(String.fromCodePoint(...bytes))
        .replaceAll('+', '-')
        .replaceAll('/', '_')
    )
    setVisible(true)
  }
  const submit = async () => {
    await (user === undefined ? api.post : api.put)('/users', { name, password } satisfies UserRequest)
    showToast(user === undefined ? `Created user ${name}` : `Changed the password of ${name}`)
  }
  return (
    <FormDialog
      title={user === undefined ? 'Create a user' : `Change the password of ${user}`}
      submitLabel={user === undefined ? 'Create user' : 'Change password'}
      onSubmit={submit}
      onClose={onClose}
    >
      {user === undefined && <TextField label="Name" required value={name} onChange={setName} />}
      <TextField
        label="Password"
        required
        mono
        type={isVisible ? 'text' : 'password'}
        autoComplete="new-password"
        hint="The cluster does not store the password, so it cannot be shown again."
        value={password}
        onChange={setPassword}
      />
      <div class="row">
        <Button small icon="refresh" onClick={generate}>
          Generate
        </Button>
        <Button small icon="eye" pressed={isVisible} onClick={() => setVisible(!isVisible)}>
          Show
        </Button>
        {password !== '' && <CopyButton text={password} label="Copy to the clipboard" />}
      </div>
      {!loginRequired && <Notice tone="warn">This page does not use TLS, so the password is sent unencrypted.</Notice>}
    </FormDialog>
  )
}

function DeleteDialog({ name, onClose }: { readonly name: string; readonly onClose: () => void }) {
  const { user } = useSession()
  const remove = async () => {
    await api.delete('/users', { name })
    showToast(`Deleted user ${name}`)
  }
  return (
    <ConfirmDialog title="Delete this user?" submitLabel="Delete user" onSubmit={remove} onClose={onClose}>
      <p>
        <strong>{name}</strong> can no longer log in with a password, and the user’s connections are closed. The user’s
        ACLs and quotas remain.
      </p>
      {name === user && <Notice tone="warn">You are logged in as this user.</Notice>}
    </ConfirmDialog>
  )
}
