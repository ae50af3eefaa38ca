// What other features may import from the mirrors.

export { SourceSampler } from './manager/source-sampler.ts'
