// Every generator of conversations. A seed picks one by its weight.

import type { Generator } from '../conversation.ts'
import { TOPICS } from './topics.ts'

export const GENERATORS: readonly Generator[] = [TOPICS]
