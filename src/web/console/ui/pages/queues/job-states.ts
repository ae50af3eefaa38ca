// The word and the color of each job state, for every tab, figure, column and chart.

import type { JobState } from '../../../../../lib/base/job-state.ts'
import type { Tone } from '../../components/badge.tsx'

export const STATES: Readonly<
  Record<JobState, { readonly label: string; readonly tone: Tone; readonly meaning: string }>
> = {
  running: { label: 'Running', tone: 'ok', meaning: 'A job is running while a worker holds it.' },
  ready: { label: 'Ready', tone: 'info', meaning: 'A ready job waits for a worker.' },
  scheduled: {
    label: 'Scheduled',
    tone: 'planned',
    meaning: 'A scheduled job was sent with a delay, or deferred by its handler.'
  },
  retrying: { label: 'Retrying', tone: 'warn', meaning: 'A retrying job has failed, and waits for its next attempt.' },
  blocked: { label: 'Blocked', tone: 'neutral', meaning: 'A blocked job waits for an earlier job with the same key.' },
  dead: {
    label: 'Dead',
    tone: 'danger',
    meaning: 'A dead job was rejected, or has no attempts left. Those from before release 0.4 can only be redriven.'
  }
}
