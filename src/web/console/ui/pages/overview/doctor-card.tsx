// The findings of `weir doctor`, as seen from the broker that serves the console.

import type { DoctorReport } from '../../../api/diagnosis.ts'
import { Button } from '../../components/button.tsx'
import { Findings, SkippedChecks } from '../../components/explanation.tsx'
import { Icon } from '../../components/icon.tsx'
import { Card } from '../../components/page.tsx'
import { Loaded } from '../../components/states.tsx'
import { Prose } from '../../components/text.tsx'
import { useSession } from '../../data/session.ts'
import { useQuery } from '../../data/use-query.ts'
import { formatCount, formatTime } from '../../format.ts'

/** The checks connect to every listener, so they are not polled. They run when the card is mounted, and on request. */
export function DoctorCard() {
  const { brokerId } = useSession()
  const doctor = useQuery<DoctorReport>('/doctor', {}, { intervalMs: 0 })
  const when = doctor.data === undefined ? '' : ` at ${formatTime(doctor.updatedMs).slice(11)}`
  return (
    <Card
      title="Doctor"
      description={`Checked from broker ${brokerId}${when}.`}
      actions={<Button variant="ghost" small icon="refresh" label="Check again" onClick={doctor.refresh} />}
    >
      <Loaded query={doctor} rows={2}>
        {({ findings, passed, skipped }) => (
          <div class="stack tight">
            {findings.length === 0 && (
              <p class="explanation-summary tone-ok">
                <Icon name="ok" />
                No problems found.
              </p>
            )}
            <Findings findings={findings} />
            {passed.length > 0 && (
              <details class="more">
                <summary>{formatCount(passed.length, 'check')} passed</summary>
                {passed.map(({ message }, index) => (
                  <p key={index} class="muted">
                    <Prose text={message} />
                  </p>
                ))}
              </details>
            )}
            <SkippedChecks skipped={skipped} />
          </div>
        )}
      </Loaded>
    </Card>
  )
}
