// What other features may import from the schema registry.

export type { Schemas } from './feature.ts'
