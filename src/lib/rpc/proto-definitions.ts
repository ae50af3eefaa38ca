// The services, messages and enums of src/proto, by name. The build inlines them into this module, so bundles do not
// need the files.

import { parseDefinitions } from './proto-files.ts'

export const DEFINITIONS = parseDefinitions()
