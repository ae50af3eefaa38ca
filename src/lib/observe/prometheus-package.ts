// The parts of prom-client that Weir uses. The build embeds them in this module.

export { collectDefaultMetrics, Counter, Gauge, Registry } from 'prom-client'
