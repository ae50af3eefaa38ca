// Exports a type for each message and enum in proto/ under the same name, except that `Record` is WireRecord. `make
// proto` generates the types, and `Message` in message.ts defines their shape.

export type * from './generated/messages.ts'
