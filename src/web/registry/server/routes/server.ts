// The routes that describe the server. User interfaces and health checks call them.

import { route, type Route } from '../route.ts'

export const SERVER_ROUTES: readonly Route[] = [
  route('GET', '/', () => ({})),
  route('GET', '/contexts', () => ['.']),
  route('GET', '/v1/metadata/id', ({ clusterId }) => ({
    scope: { path: [], clusters: { 'kafka-cluster': clusterId, 'schema-registry-cluster': 'schema-registry' } }
  }))
]
