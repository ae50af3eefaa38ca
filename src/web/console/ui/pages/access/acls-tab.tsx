// The list of ACLs, and the dialogs that add and delete them.

import { useState } from 'preact/hooks'

import type { Acl, AclRequest } from '../../../api/access.ts'
import { Button } from '../../components/button.tsx'
import { ConfirmDialog, FormDialog } from '../../components/dialog.tsx'
import { Checkbox, Select, TextField } from '../../components/form.tsx'
import { Card, Facts } from '../../components/page.tsx'
import { Empty, Notice } from '../../components/states.tsx'
import { ListTable, type Column } from '../../components/table.tsx'
import { showToast } from '../../components/toast.tsx'
import { api } from '../../data/api.ts'
import { useList, type ListPage } from '../../data/use-list.ts'
import { formatCount } from '../../format.ts'
import {
  ACL_COLUMNS,
  aclKey,
  AuthorizationDisabled,
  CLUSTER_NAME,
  labelOf,
  OPERATIONS,
  optionsOf,
  principalOf
} from './acl-parts.tsx'

const MATCHES = [
  { value: 'exact', label: 'Exact name' },
  { value: 'prefix', label: 'Prefix' },
  { value: 'all', label: 'All names' }
]

export function AclsTab() {
  const list = useList<ListPage<Acl>>('/acls', {}, { sort: 'principal' })
  const [isAdding, setAdding] = useState(false)
  const [deleting, setDeleting] = useState<Acl>()
  const deleteColumn: Column<Acl> = {
    header: 'Actions',
    actions: true,
    cell: (acl) => (
      <Button
        variant="ghost"
        small
        writes
        needs="alterCluster"
        icon="trash"
        label="Delete this ACL"
        onClick={() => setDeleting(acl)}
      />
    )
  }
  return (
    <Card flush>
      {list.error?.code === 'SECURITY_DISABLED' ? (
        <AuthorizationDisabled />
      ) : (
        <ListTable
          list={list}
          label="ACLs"
          search="Filter by user or resource"
          toolbar={
            <>
              <span class="spacer" />
              <Button variant="primary" icon="plus" writes needs="alterCluster" onClick={() => setAdding(true)}>
                Add ACLs
              </Button>
            </>
          }
          columns={[...ACL_COLUMNS, deleteColumn]}
          rowKey={aclKey}
          empty={
            <Empty icon="lock" title="No ACLs">
              Super users need no ACL. Add ACLs to give other users access.
            </Empty>
          }
        />
      )}
      {isAdding && <AddDialog onClose={() => setAdding(false)} />}
      {deleting && <DeleteDialog acl={deleting} onClose={() => setDeleting(undefined)} />}
    </Card>
  )
}

function AddDialog({ onClose }: { readonly onClose: () => void }) {
  const [draft, setDraft] = useState({
    user: '',
    permission: 'ALLOW',
    type: 'TOPIC',
    match: 'exact',
    name: '',
    host: ''
  })
  const [operations, setOperations] = useState<readonly string[]>([])
  const { host, match, name, permission, type, user } = draft
  const field = (key: keyof typeof draft) => ({
    value: draft[key],
    onChange: (value: string) => setDraft({ ...draft, [key]: value })
  })
  const offered = [...OPERATIONS[type]!, 'ALL']
  const chosen = offered.filter((operation) => operations.includes(operation))
  const isCluster = type === 'CLUSTER'
  const add = async () => {
    await api.post('/acls', {
      principal: principalOf(user),
      permission,
      operations: chosen,
      resourceType: type,
      resourceName: isCluster ? CLUSTER_NAME : match === 'all' ? '*' : name,
      patternType: !isCluster && match === 'prefix' ? 'PREFIXED' : 'LITERAL',
      host: host === '' ? '*' : host
    } satisfies AclRequest)
    showToast(`Added ${formatCount(chosen.length, 'ACL')}`)
  }
  const nameHint =
    name.length > 1 && name.endsWith('*')
      ? 'The * is part of the name. For a prefix, remove it and match by prefix.'
      : undefined
  return (
    <FormDialog wide title="Add ACLs" submitLabel="Add" disabled={chosen.length === 0} onSubmit={add} onClose={onClose}>
      <div class="columns fields">
        <TextField {...field('user')} label="User" required hint="Use * for everyone." />
        <Select
          {...field('permission')}
          label="Permission"
          options={optionsOf(['ALLOW', 'DENY'])}
          hint="Deny overrides allow."
        />
        <TextField {...field('host')} label="Client address" mono placeholder="Any" />
      </div>
      <div class="columns fields">
        <Select {...field('type')} label="Resource type" options={optionsOf(Object.keys(OPERATIONS))} />
        {!isCluster && <Select {...field('match')} label="Match" options={MATCHES} />}
        {!isCluster && match !== 'all' && (
          <TextField
            {...field('name')}
            label={match === 'prefix' ? 'Name prefix' : 'Name'}
            required
            mono
            hint={nameHint}
          />
        )}
      </div>
      <fieldset class="choices">
        <legend>Operations</legend>
        {offered.map((operation) => (
          <Checkbox
            key={operation}
            label={labelOf(operation)}
            value={chosen.includes(operation)}
            onChange={(isOn) =>
              setOperations(isOn ? [...chosen, operation] : chosen.filter((other) => other !== operation))
            }
          />
        ))}
      </fieldset>
      {type === 'TOPIC' && permission === 'ALLOW' && chosen.includes('READ') && (
        <Notice>A consumer in a group also needs the read permission on its group.</Notice>
      )}
    </FormDialog>
  )
}

function DeleteDialog({ acl, onClose }: { readonly acl: Acl; readonly onClose: () => void }) {
  const remove = async () => {
    await api.delete('/acls', acl)
    showToast('Deleted the ACL')
  }
  return (
    <ConfirmDialog title="Delete this ACL?" submitLabel="Delete ACL" onSubmit={remove} onClose={onClose}>
      <Facts facts={ACL_COLUMNS.map(({ cell, header }) => [header, cell(acl)])} />
      <p>
        {acl.permission === 'DENY'
          ? 'Clients that this ACL blocks gain access if another ACL allows it.'
          : 'Clients that depend on this ACL lose access within two seconds.'}
      </p>
    </ConfirmDialog>
  )
}
