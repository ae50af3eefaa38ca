// Asks the cluster's authorizer whether a user may perform an operation, and shows the rule that decides it. The
// question is kept in the URL, so that it can be shared.

import { useState } from 'preact/hooks'

import type { AccessAnswer } from '../../../api/access.ts'
import { Button } from '../../components/button.tsx'
import { Select, TextField } from '../../components/form.tsx'
import { Card } from '../../components/page.tsx'
import { Empty, Loaded } from '../../components/states.tsx'
import { Table } from '../../components/table.tsx'
import { useQuery } from '../../data/use-query.ts'
import { useUrlState, type UrlState } from '../../data/use-url-state.ts'
import { formatSentence } from '../../format.ts'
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

function questionOf({ host = '', name = '', operation = '', type = '', user = '' }: UrlState) {
  const knownType = Object.hasOwn(OPERATIONS, type) ? type : 'TOPIC'
  const operations = OPERATIONS[knownType]!
  return { user, type: knownType, operation: operations.includes(operation) ? operation : operations[0]!, name, host }
}

export function ExplainTab() {
  const [url, setUrl] = useUrlState()
  const asked = questionOf(url)
  const [draft, setDraft] = useState(asked)
  const { host, name, operation, type, user } = asked
  const query = useQuery<AccessAnswer>(
    user === '' ? undefined : '/acls/explanation',
    {
      principal: principalOf(user),
      operation,
      resourceType: type,
      resourceName: type === 'CLUSTER' ? CLUSTER_NAME : name,
      host
    },
    { intervalMs: 0 }
  )
  const field = (key: keyof typeof draft) => ({
    value: draft[key],
    onChange: (value: string) => setDraft(questionOf({ ...draft, [key]: value }))
  })
  const resource = type === 'CLUSTER' ? 'the cluster' : `${labelOf(type).toLowerCase()} ${name}`
  return (
    <>
      <Card>
        <form
          class="row end question"
          onSubmit={(event) => {
            event.preventDefault()
            if (JSON.stringify(draft) === JSON.stringify(asked)) query.refresh()
            else setUrl(draft)
          }}
        >
          <TextField {...field('user')} label="User" required />
          <Select {...field('operation')} label="Operation" options={optionsOf(OPERATIONS[draft.type]!)} />
          <Select {...field('type')} label="Resource type" options={optionsOf(Object.keys(OPERATIONS))} />
          {draft.type !== 'CLUSTER' && <TextField {...field('name')} label="Name" required mono />}
          <TextField {...field('host')} label="Client address" mono placeholder="Optional" />
          <Button type="submit" variant="primary">
            Explain
          </Button>
        </form>
      </Card>
      <div aria-live="polite">
        <Card flush>
          {user === '' ? (
            <Empty icon="search" title="May this user do that?">
              Enter a user, an operation and a resource to see the cluster’s decision and the rule behind it.
            </Empty>
          ) : query.error?.code === 'SECURITY_DISABLED' ? (
            <AuthorizationDisabled />
          ) : (
            // The answer to an earlier question must not appear under the new one.
            <Loaded query={query.loading ? { ...query, data: undefined } : query}>
              {({ acl, allowed, reason }) => (
                <>
                  <Empty
                    icon={allowed ? 'ok' : 'danger'}
                    tone={allowed ? 'ok' : 'danger'}
                    title={allowed ? 'Allowed' : 'Denied'}
                  >
                    <p>
                      {user} {allowed ? 'has' : 'does not have'} the {labelOf(operation).toLowerCase()} permission on{' '}
                      {resource}.
                    </p>
                    <p>{acl ? 'The following ACL decides this.' : `Reason: ${formatSentence(reason)}`}</p>
                  </Empty>
                  {acl && <Table label="Deciding ACL" columns={ACL_COLUMNS} rows={[acl]} rowKey={aclKey} />}
                </>
              )}
            </Loaded>
          )}
        </Card>
      </div>
    </>
  )
}
