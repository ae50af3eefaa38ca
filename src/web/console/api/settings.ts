// The JSON types of the routes that read, preview and change the settings of a topic, broker or group.

import type { ConfigResource, ConfigValue, RetentionPreview } from '../../../client/types.ts'

/** An item of `GET /settings?scope=&name=&show=`. */
export interface Setting extends ConfigValue {
  /** True if changing the setting can delete records, so that the change should be previewed. */
  readonly affectsRetention: boolean
}

/** The body of `PUT /settings` and `POST /settings/preview`. A null value resets the setting. */
export interface SettingChange extends ConfigResource {
  readonly key: string
  readonly value: string | null
}

/** The response to a preview. */
export interface SettingPreview {
  readonly retention: RetentionPreview
}

/** The response to a change. */
export interface SettingResult {
  /** The reasons why the change has no effect, if there are any. */
  readonly warnings?: readonly string[]
}
