// Lists the routes of every area. They are mounted at /console/api, after the checks of the login and of read-only mode.

import type { Hono } from 'hono'

import type { ConsoleEnv } from '../context.ts'
import { recordRoutes } from './records.ts'

export const AREAS: readonly Hono<ConsoleEnv>[] = [recordRoutes]
