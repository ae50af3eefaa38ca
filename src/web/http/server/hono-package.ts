// The parts of Hono that Weir uses. The build embeds them in this module.

export { Hono, type Context, type MiddlewareHandler } from 'hono'
export { deleteCookie, getCookie, setCookie } from 'hono/cookie'
export { matchedRoutes } from 'hono/route'
export { secureHeaders } from 'hono/secure-headers'
export type { ContentfulStatusCode } from 'hono/utils/http-status'
export { getMimeType } from 'hono/utils/mime'
