// The public types for deleting and undeleting topics.

export interface DeletedTopicAdmin {
  /**
   * Deletes a topic. Clients no longer see it, and its name is free. `undeleteTopic` can bring it back for
   * delete.topic.grace.ms, unless the cluster is below feature level 3.
   */
  deleteTopic(name: string): Promise<void>
  /** Deletes a topic. With `purge`, its records are erased at once. */
  deleteTopic(name: string, options?: DeleteTopicOptions): Promise<void>
  /** Lists the deleted topics that have not been purged, most recently deleted first. */
  listDeletedTopics(): Promise<readonly DeletedTopicListing[]>
  /**
   * Brings back a deleted topic with its records, settings, group offsets and queue state. Rejects with
   * TOPIC_ALREADY_EXISTS if another topic has taken the name, and with RESOURCE_NOT_FOUND if it has been purged.
   */
  undeleteTopic(name: string, options?: UndeleteTopicOptions): Promise<UndeletedTopic>
  /** Permanently erases a topic that has already been deleted. It never affects an existing topic. */
  purgeDeletedTopic(name: string, options?: DeletedTopicSelection): Promise<void>
}

export interface DeleteTopicOptions {
  /** Erases the records at once, so that the topic cannot be undeleted. */
  readonly purge?: boolean | undefined
}

export interface DeletedTopicSelection {
  /** Required if several deleted topics have the name. */
  readonly topicId?: string | undefined
}

export interface UndeleteTopicOptions extends DeletedTopicSelection {
  /** Undeletes an incomplete topic. Its `lostPartitions` stay offline until an unclean election. */
  readonly force?: boolean | undefined
}

export interface UndeletedTopic {
  readonly name: string
  readonly topicId: string
  readonly partitions: number
  /** The partitions that have no leader yet, for example because their brokers are down. */
  readonly offlinePartitions: readonly number[]
}

export interface DeletedTopicListing {
  readonly name: string
  readonly topicId: string
  readonly partitions: number
  /** Unix time in ms. */
  readonly deletedAtMs: number
  /** When the topic will be purged. Undefined after a quorum recovery, which leaves that to an operator. */
  readonly expiresAtMs: number | undefined
  /** The partitions of which no complete copy is left, because brokers needed the space, lost a disk or were removed. */
  readonly lostPartitions: readonly number[]
}
