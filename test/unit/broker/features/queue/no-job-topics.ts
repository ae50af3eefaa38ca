// A `JobTopicMarker` for share partitions that run without a controller.

import { noop } from '../../../../../src/lib/base/async.ts'

export const NO_JOB_TOPICS = { hasJobs: () => false, markEventually: noop }
