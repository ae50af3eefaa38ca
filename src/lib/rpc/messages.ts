// Exports a type for each message and enum in proto/. Each type keeps its protobuf name, except that `Record` is
// exported as `WireRecord`. The build generates the types, and `Message` in message.ts defines their shape.

export type * from './generated/messages.ts'
