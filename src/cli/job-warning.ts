// Adds the unfinished jobs that a command deletes to its prompt and its output.

import { jobCountText } from '../lib/base/job-count-text.ts'
import { printable } from '../lib/base/printable.ts'
import type { UnfinishedJobs } from '../client/types.ts'
import type { CommandRun } from './command-run.ts'

export function jobWarning(run: CommandRun, unfinishedJobs: UnfinishedJobs, records?: string) {
  const text = jobCountText(unfinishedJobs, records)
  return {
    /** The line to append to the prompt. */
    prompt: text === undefined ? '' : `\n${printable(text)}`,
    /** The fields to add to the JSON output. */
    fields: text === undefined ? {} : { unfinishedJobs },
    /** Writes to stderr, because scripts may parse the text on stdout. */
    note(): void {
      if (text !== undefined && !run.json) run.note(`warning: ${text}`)
    }
  }
}
