// The gRPC reflection service, and the definition of the health service. The build embeds both packages in this module.

export { ReflectionService } from '@grpc/reflection'
export { protoPath as healthProto } from 'grpc-health-check'
