// Lists the routes of every area. They are mounted at /console/api, after the checks of the login and of read-only mode.

import type { Hono } from 'hono'

import type { ConsoleEnv } from '../context.ts'
import { clusterRoutes } from './cluster.ts'
import { diagnosisRoutes } from './diagnosis.ts'
import { historyRoutes } from './history.ts'
import { recordRoutes } from './records.ts'
import { settingRoutes } from './settings.ts'
import { topicRoutes } from './topics.ts'

export const AREAS: readonly Hono<ConsoleEnv>[] = [
  clusterRoutes,
  diagnosisRoutes,
  historyRoutes,
  recordRoutes,
  settingRoutes,
  topicRoutes
]
