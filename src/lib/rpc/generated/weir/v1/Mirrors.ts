// Original file: src/proto/weir/v1/mirrors.proto

import type * as grpc from '@grpc/grpc-js'
import type { MethodDefinition } from '@grpc/proto-loader'
import type { CreateMirrorRequest as _weir_v1_CreateMirrorRequest, CreateMirrorRequest__Output as _weir_v1_CreateMirrorRequest__Output } from '../../weir/v1/CreateMirrorRequest.ts';
import type { CreateMirrorResponse as _weir_v1_CreateMirrorResponse, CreateMirrorResponse__Output as _weir_v1_CreateMirrorResponse__Output } from '../../weir/v1/CreateMirrorResponse.ts';
import type { DeleteMirrorRequest as _weir_v1_DeleteMirrorRequest, DeleteMirrorRequest__Output as _weir_v1_DeleteMirrorRequest__Output } from '../../weir/v1/DeleteMirrorRequest.ts';
import type { DeleteMirrorResponse as _weir_v1_DeleteMirrorResponse, DeleteMirrorResponse__Output as _weir_v1_DeleteMirrorResponse__Output } from '../../weir/v1/DeleteMirrorResponse.ts';
import type { DescribeMirrorRequest as _weir_v1_DescribeMirrorRequest, DescribeMirrorRequest__Output as _weir_v1_DescribeMirrorRequest__Output } from '../../weir/v1/DescribeMirrorRequest.ts';
import type { DescribeMirrorResponse as _weir_v1_DescribeMirrorResponse, DescribeMirrorResponse__Output as _weir_v1_DescribeMirrorResponse__Output } from '../../weir/v1/DescribeMirrorResponse.ts';
import type { ListMirrorsRequest as _weir_v1_ListMirrorsRequest, ListMirrorsRequest__Output as _weir_v1_ListMirrorsRequest__Output } from '../../weir/v1/ListMirrorsRequest.ts';
import type { ListMirrorsResponse as _weir_v1_ListMirrorsResponse, ListMirrorsResponse__Output as _weir_v1_ListMirrorsResponse__Output } from '../../weir/v1/ListMirrorsResponse.ts';
import type { PauseMirrorRequest as _weir_v1_PauseMirrorRequest, PauseMirrorRequest__Output as _weir_v1_PauseMirrorRequest__Output } from '../../weir/v1/PauseMirrorRequest.ts';
import type { PauseMirrorResponse as _weir_v1_PauseMirrorResponse, PauseMirrorResponse__Output as _weir_v1_PauseMirrorResponse__Output } from '../../weir/v1/PauseMirrorResponse.ts';
import type { PromoteMirrorRequest as _weir_v1_PromoteMirrorRequest, PromoteMirrorRequest__Output as _weir_v1_PromoteMirrorRequest__Output } from '../../weir/v1/PromoteMirrorRequest.ts';
import type { PromoteMirrorResponse as _weir_v1_PromoteMirrorResponse, PromoteMirrorResponse__Output as _weir_v1_PromoteMirrorResponse__Output } from '../../weir/v1/PromoteMirrorResponse.ts';
import type { ResumeMirrorRequest as _weir_v1_ResumeMirrorRequest, ResumeMirrorRequest__Output as _weir_v1_ResumeMirrorRequest__Output } from '../../weir/v1/ResumeMirrorRequest.ts';
import type { ResumeMirrorResponse as _weir_v1_ResumeMirrorResponse, ResumeMirrorResponse__Output as _weir_v1_ResumeMirrorResponse__Output } from '../../weir/v1/ResumeMirrorResponse.ts';
import type { UpdateMirrorRequest as _weir_v1_UpdateMirrorRequest, UpdateMirrorRequest__Output as _weir_v1_UpdateMirrorRequest__Output } from '../../weir/v1/UpdateMirrorRequest.ts';
import type { UpdateMirrorResponse as _weir_v1_UpdateMirrorResponse, UpdateMirrorResponse__Output as _weir_v1_UpdateMirrorResponse__Output } from '../../weir/v1/UpdateMirrorResponse.ts';
import type { VerifyMirrorRequest as _weir_v1_VerifyMirrorRequest, VerifyMirrorRequest__Output as _weir_v1_VerifyMirrorRequest__Output } from '../../weir/v1/VerifyMirrorRequest.ts';
import type { VerifyMirrorResponse as _weir_v1_VerifyMirrorResponse, VerifyMirrorResponse__Output as _weir_v1_VerifyMirrorResponse__Output } from '../../weir/v1/VerifyMirrorResponse.ts';

export interface MirrorsClient extends grpc.Client {
  CreateMirror(argument: _weir_v1_CreateMirrorRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_CreateMirrorResponse__Output>): grpc.ClientUnaryCall;
  CreateMirror(argument: _weir_v1_CreateMirrorRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_CreateMirrorResponse__Output>): grpc.ClientUnaryCall;
  CreateMirror(argument: _weir_v1_CreateMirrorRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_CreateMirrorResponse__Output>): grpc.ClientUnaryCall;
  CreateMirror(argument: _weir_v1_CreateMirrorRequest, callback: grpc.requestCallback<_weir_v1_CreateMirrorResponse__Output>): grpc.ClientUnaryCall;
  createMirror(argument: _weir_v1_CreateMirrorRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_CreateMirrorResponse__Output>): grpc.ClientUnaryCall;
  createMirror(argument: _weir_v1_CreateMirrorRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_CreateMirrorResponse__Output>): grpc.ClientUnaryCall;
  createMirror(argument: _weir_v1_CreateMirrorRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_CreateMirrorResponse__Output>): grpc.ClientUnaryCall;
  createMirror(argument: _weir_v1_CreateMirrorRequest, callback: grpc.requestCallback<_weir_v1_CreateMirrorResponse__Output>): grpc.ClientUnaryCall;
  
  DeleteMirror(argument: _weir_v1_DeleteMirrorRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DeleteMirrorResponse__Output>): grpc.ClientUnaryCall;
  DeleteMirror(argument: _weir_v1_DeleteMirrorRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_DeleteMirrorResponse__Output>): grpc.ClientUnaryCall;
  DeleteMirror(argument: _weir_v1_DeleteMirrorRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DeleteMirrorResponse__Output>): grpc.ClientUnaryCall;
  DeleteMirror(argument: _weir_v1_DeleteMirrorRequest, callback: grpc.requestCallback<_weir_v1_DeleteMirrorResponse__Output>): grpc.ClientUnaryCall;
  deleteMirror(argument: _weir_v1_DeleteMirrorRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DeleteMirrorResponse__Output>): grpc.ClientUnaryCall;
  deleteMirror(argument: _weir_v1_DeleteMirrorRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_DeleteMirrorResponse__Output>): grpc.ClientUnaryCall;
  deleteMirror(argument: _weir_v1_DeleteMirrorRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DeleteMirrorResponse__Output>): grpc.ClientUnaryCall;
  deleteMirror(argument: _weir_v1_DeleteMirrorRequest, callback: grpc.requestCallback<_weir_v1_DeleteMirrorResponse__Output>): grpc.ClientUnaryCall;
  
  DescribeMirror(argument: _weir_v1_DescribeMirrorRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeMirrorResponse__Output>): grpc.ClientUnaryCall;
  DescribeMirror(argument: _weir_v1_DescribeMirrorRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_DescribeMirrorResponse__Output>): grpc.ClientUnaryCall;
  DescribeMirror(argument: _weir_v1_DescribeMirrorRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeMirrorResponse__Output>): grpc.ClientUnaryCall;
  DescribeMirror(argument: _weir_v1_DescribeMirrorRequest, callback: grpc.requestCallback<_weir_v1_DescribeMirrorResponse__Output>): grpc.ClientUnaryCall;
  describeMirror(argument: _weir_v1_DescribeMirrorRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeMirrorResponse__Output>): grpc.ClientUnaryCall;
  describeMirror(argument: _weir_v1_DescribeMirrorRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_DescribeMirrorResponse__Output>): grpc.ClientUnaryCall;
  describeMirror(argument: _weir_v1_DescribeMirrorRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeMirrorResponse__Output>): grpc.ClientUnaryCall;
  describeMirror(argument: _weir_v1_DescribeMirrorRequest, callback: grpc.requestCallback<_weir_v1_DescribeMirrorResponse__Output>): grpc.ClientUnaryCall;
  
  ListMirrors(argument: _weir_v1_ListMirrorsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListMirrorsResponse__Output>): grpc.ClientUnaryCall;
  ListMirrors(argument: _weir_v1_ListMirrorsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ListMirrorsResponse__Output>): grpc.ClientUnaryCall;
  ListMirrors(argument: _weir_v1_ListMirrorsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListMirrorsResponse__Output>): grpc.ClientUnaryCall;
  ListMirrors(argument: _weir_v1_ListMirrorsRequest, callback: grpc.requestCallback<_weir_v1_ListMirrorsResponse__Output>): grpc.ClientUnaryCall;
  listMirrors(argument: _weir_v1_ListMirrorsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListMirrorsResponse__Output>): grpc.ClientUnaryCall;
  listMirrors(argument: _weir_v1_ListMirrorsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ListMirrorsResponse__Output>): grpc.ClientUnaryCall;
  listMirrors(argument: _weir_v1_ListMirrorsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListMirrorsResponse__Output>): grpc.ClientUnaryCall;
  listMirrors(argument: _weir_v1_ListMirrorsRequest, callback: grpc.requestCallback<_weir_v1_ListMirrorsResponse__Output>): grpc.ClientUnaryCall;
  
  PauseMirror(argument: _weir_v1_PauseMirrorRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_PauseMirrorResponse__Output>): grpc.ClientUnaryCall;
  PauseMirror(argument: _weir_v1_PauseMirrorRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_PauseMirrorResponse__Output>): grpc.ClientUnaryCall;
  PauseMirror(argument: _weir_v1_PauseMirrorRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_PauseMirrorResponse__Output>): grpc.ClientUnaryCall;
  PauseMirror(argument: _weir_v1_PauseMirrorRequest, callback: grpc.requestCallback<_weir_v1_PauseMirrorResponse__Output>): grpc.ClientUnaryCall;
  pauseMirror(argument: _weir_v1_PauseMirrorRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_PauseMirrorResponse__Output>): grpc.ClientUnaryCall;
  pauseMirror(argument: _weir_v1_PauseMirrorRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_PauseMirrorResponse__Output>): grpc.ClientUnaryCall;
  pauseMirror(argument: _weir_v1_PauseMirrorRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_PauseMirrorResponse__Output>): grpc.ClientUnaryCall;
  pauseMirror(argument: _weir_v1_PauseMirrorRequest, callback: grpc.requestCallback<_weir_v1_PauseMirrorResponse__Output>): grpc.ClientUnaryCall;
  
  PromoteMirror(argument: _weir_v1_PromoteMirrorRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_PromoteMirrorResponse__Output>): grpc.ClientUnaryCall;
  PromoteMirror(argument: _weir_v1_PromoteMirrorRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_PromoteMirrorResponse__Output>): grpc.ClientUnaryCall;
  PromoteMirror(argument: _weir_v1_PromoteMirrorRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_PromoteMirrorResponse__Output>): grpc.ClientUnaryCall;
  PromoteMirror(argument: _weir_v1_PromoteMirrorRequest, callback: grpc.requestCallback<_weir_v1_PromoteMirrorResponse__Output>): grpc.ClientUnaryCall;
  promoteMirror(argument: _weir_v1_PromoteMirrorRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_PromoteMirrorResponse__Output>): grpc.ClientUnaryCall;
  promoteMirror(argument: _weir_v1_PromoteMirrorRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_PromoteMirrorResponse__Output>): grpc.ClientUnaryCall;
  promoteMirror(argument: _weir_v1_PromoteMirrorRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_PromoteMirrorResponse__Output>): grpc.ClientUnaryCall;
  promoteMirror(argument: _weir_v1_PromoteMirrorRequest, callback: grpc.requestCallback<_weir_v1_PromoteMirrorResponse__Output>): grpc.ClientUnaryCall;
  
  ResumeMirror(argument: _weir_v1_ResumeMirrorRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ResumeMirrorResponse__Output>): grpc.ClientUnaryCall;
  ResumeMirror(argument: _weir_v1_ResumeMirrorRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ResumeMirrorResponse__Output>): grpc.ClientUnaryCall;
  ResumeMirror(argument: _weir_v1_ResumeMirrorRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ResumeMirrorResponse__Output>): grpc.ClientUnaryCall;
  ResumeMirror(argument: _weir_v1_ResumeMirrorRequest, callback: grpc.requestCallback<_weir_v1_ResumeMirrorResponse__Output>): grpc.ClientUnaryCall;
  resumeMirror(argument: _weir_v1_ResumeMirrorRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ResumeMirrorResponse__Output>): grpc.ClientUnaryCall;
  resumeMirror(argument: _weir_v1_ResumeMirrorRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ResumeMirrorResponse__Output>): grpc.ClientUnaryCall;
  resumeMirror(argument: _weir_v1_ResumeMirrorRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ResumeMirrorResponse__Output>): grpc.ClientUnaryCall;
  resumeMirror(argument: _weir_v1_ResumeMirrorRequest, callback: grpc.requestCallback<_weir_v1_ResumeMirrorResponse__Output>): grpc.ClientUnaryCall;
  
  UpdateMirror(argument: _weir_v1_UpdateMirrorRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_UpdateMirrorResponse__Output>): grpc.ClientUnaryCall;
  UpdateMirror(argument: _weir_v1_UpdateMirrorRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_UpdateMirrorResponse__Output>): grpc.ClientUnaryCall;
  UpdateMirror(argument: _weir_v1_UpdateMirrorRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_UpdateMirrorResponse__Output>): grpc.ClientUnaryCall;
  UpdateMirror(argument: _weir_v1_UpdateMirrorRequest, callback: grpc.requestCallback<_weir_v1_UpdateMirrorResponse__Output>): grpc.ClientUnaryCall;
  updateMirror(argument: _weir_v1_UpdateMirrorRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_UpdateMirrorResponse__Output>): grpc.ClientUnaryCall;
  updateMirror(argument: _weir_v1_UpdateMirrorRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_UpdateMirrorResponse__Output>): grpc.ClientUnaryCall;
  updateMirror(argument: _weir_v1_UpdateMirrorRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_UpdateMirrorResponse__Output>): grpc.ClientUnaryCall;
  updateMirror(argument: _weir_v1_UpdateMirrorRequest, callback: grpc.requestCallback<_weir_v1_UpdateMirrorResponse__Output>): grpc.ClientUnaryCall;
  
  VerifyMirror(argument: _weir_v1_VerifyMirrorRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_VerifyMirrorResponse__Output>): grpc.ClientUnaryCall;
  VerifyMirror(argument: _weir_v1_VerifyMirrorRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_VerifyMirrorResponse__Output>): grpc.ClientUnaryCall;
  VerifyMirror(argument: _weir_v1_VerifyMirrorRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_VerifyMirrorResponse__Output>): grpc.ClientUnaryCall;
  VerifyMirror(argument: _weir_v1_VerifyMirrorRequest, callback: grpc.requestCallback<_weir_v1_VerifyMirrorResponse__Output>): grpc.ClientUnaryCall;
  verifyMirror(argument: _weir_v1_VerifyMirrorRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_VerifyMirrorResponse__Output>): grpc.ClientUnaryCall;
  verifyMirror(argument: _weir_v1_VerifyMirrorRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_VerifyMirrorResponse__Output>): grpc.ClientUnaryCall;
  verifyMirror(argument: _weir_v1_VerifyMirrorRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_VerifyMirrorResponse__Output>): grpc.ClientUnaryCall;
  verifyMirror(argument: _weir_v1_VerifyMirrorRequest, callback: grpc.requestCallback<_weir_v1_VerifyMirrorResponse__Output>): grpc.ClientUnaryCall;
  
}

export interface MirrorsHandlers extends grpc.UntypedServiceImplementation {
  CreateMirror: grpc.handleUnaryCall<_weir_v1_CreateMirrorRequest__Output, _weir_v1_CreateMirrorResponse>;
  
  DeleteMirror: grpc.handleUnaryCall<_weir_v1_DeleteMirrorRequest__Output, _weir_v1_DeleteMirrorResponse>;
  
  DescribeMirror: grpc.handleUnaryCall<_weir_v1_DescribeMirrorRequest__Output, _weir_v1_DescribeMirrorResponse>;
  
  ListMirrors: grpc.handleUnaryCall<_weir_v1_ListMirrorsRequest__Output, _weir_v1_ListMirrorsResponse>;
  
  PauseMirror: grpc.handleUnaryCall<_weir_v1_PauseMirrorRequest__Output, _weir_v1_PauseMirrorResponse>;
  
  PromoteMirror: grpc.handleUnaryCall<_weir_v1_PromoteMirrorRequest__Output, _weir_v1_PromoteMirrorResponse>;
  
  ResumeMirror: grpc.handleUnaryCall<_weir_v1_ResumeMirrorRequest__Output, _weir_v1_ResumeMirrorResponse>;
  
  UpdateMirror: grpc.handleUnaryCall<_weir_v1_UpdateMirrorRequest__Output, _weir_v1_UpdateMirrorResponse>;
  
  VerifyMirror: grpc.handleUnaryCall<_weir_v1_VerifyMirrorRequest__Output, _weir_v1_VerifyMirrorResponse>;
  
}

export interface MirrorsDefinition extends grpc.ServiceDefinition {
  CreateMirror: MethodDefinition<_weir_v1_CreateMirrorRequest, _weir_v1_CreateMirrorResponse, _weir_v1_CreateMirrorRequest__Output, _weir_v1_CreateMirrorResponse__Output>
  DeleteMirror: MethodDefinition<_weir_v1_DeleteMirrorRequest, _weir_v1_DeleteMirrorResponse, _weir_v1_DeleteMirrorRequest__Output, _weir_v1_DeleteMirrorResponse__Output>
  DescribeMirror: MethodDefinition<_weir_v1_DescribeMirrorRequest, _weir_v1_DescribeMirrorResponse, _weir_v1_DescribeMirrorRequest__Output, _weir_v1_DescribeMirrorResponse__Output>
  ListMirrors: MethodDefinition<_weir_v1_ListMirrorsRequest, _weir_v1_ListMirrorsResponse, _weir_v1_ListMirrorsRequest__Output, _weir_v1_ListMirrorsResponse__Output>
  PauseMirror: MethodDefinition<_weir_v1_PauseMirrorRequest, _weir_v1_PauseMirrorResponse, _weir_v1_PauseMirrorRequest__Output, _weir_v1_PauseMirrorResponse__Output>
  PromoteMirror: MethodDefinition<_weir_v1_PromoteMirrorRequest, _weir_v1_PromoteMirrorResponse, _weir_v1_PromoteMirrorRequest__Output, _weir_v1_PromoteMirrorResponse__Output>
  ResumeMirror: MethodDefinition<_weir_v1_ResumeMirrorRequest, _weir_v1_ResumeMirrorResponse, _weir_v1_ResumeMirrorRequest__Output, _weir_v1_ResumeMirrorResponse__Output>
  UpdateMirror: MethodDefinition<_weir_v1_UpdateMirrorRequest, _weir_v1_UpdateMirrorResponse, _weir_v1_UpdateMirrorRequest__Output, _weir_v1_UpdateMirrorResponse__Output>
  VerifyMirror: MethodDefinition<_weir_v1_VerifyMirrorRequest, _weir_v1_VerifyMirrorResponse, _weir_v1_VerifyMirrorRequest__Output, _weir_v1_VerifyMirrorResponse__Output>
}
