// Original file: src/proto/weir/v1/schemas.proto

import type * as grpc from '@grpc/grpc-js'
import type { MethodDefinition } from '@grpc/proto-loader'
import type { CheckSchemaRequest as _weir_v1_CheckSchemaRequest, CheckSchemaRequest__Output as _weir_v1_CheckSchemaRequest__Output } from '../../weir/v1/CheckSchemaRequest.ts';
import type { CheckSchemaResponse as _weir_v1_CheckSchemaResponse, CheckSchemaResponse__Output as _weir_v1_CheckSchemaResponse__Output } from '../../weir/v1/CheckSchemaResponse.ts';
import type { DeleteSchemaSettingRequest as _weir_v1_DeleteSchemaSettingRequest, DeleteSchemaSettingRequest__Output as _weir_v1_DeleteSchemaSettingRequest__Output } from '../../weir/v1/DeleteSchemaSettingRequest.ts';
import type { DeleteSchemaVersionRequest as _weir_v1_DeleteSchemaVersionRequest, DeleteSchemaVersionRequest__Output as _weir_v1_DeleteSchemaVersionRequest__Output } from '../../weir/v1/DeleteSchemaVersionRequest.ts';
import type { DeleteSchemasResponse as _weir_v1_DeleteSchemasResponse, DeleteSchemasResponse__Output as _weir_v1_DeleteSchemasResponse__Output } from '../../weir/v1/DeleteSchemasResponse.ts';
import type { DeleteSubjectRequest as _weir_v1_DeleteSubjectRequest, DeleteSubjectRequest__Output as _weir_v1_DeleteSubjectRequest__Output } from '../../weir/v1/DeleteSubjectRequest.ts';
import type { GetSchemaRequest as _weir_v1_GetSchemaRequest, GetSchemaRequest__Output as _weir_v1_GetSchemaRequest__Output } from '../../weir/v1/GetSchemaRequest.ts';
import type { GetSchemaResponse as _weir_v1_GetSchemaResponse, GetSchemaResponse__Output as _weir_v1_GetSchemaResponse__Output } from '../../weir/v1/GetSchemaResponse.ts';
import type { GetSchemaSettingRequest as _weir_v1_GetSchemaSettingRequest, GetSchemaSettingRequest__Output as _weir_v1_GetSchemaSettingRequest__Output } from '../../weir/v1/GetSchemaSettingRequest.ts';
import type { GetSchemaVersionRequest as _weir_v1_GetSchemaVersionRequest, GetSchemaVersionRequest__Output as _weir_v1_GetSchemaVersionRequest__Output } from '../../weir/v1/GetSchemaVersionRequest.ts';
import type { ListSchemaReferrersRequest as _weir_v1_ListSchemaReferrersRequest, ListSchemaReferrersRequest__Output as _weir_v1_ListSchemaReferrersRequest__Output } from '../../weir/v1/ListSchemaReferrersRequest.ts';
import type { ListSchemaReferrersResponse as _weir_v1_ListSchemaReferrersResponse, ListSchemaReferrersResponse__Output as _weir_v1_ListSchemaReferrersResponse__Output } from '../../weir/v1/ListSchemaReferrersResponse.ts';
import type { ListSchemaVersionsRequest as _weir_v1_ListSchemaVersionsRequest, ListSchemaVersionsRequest__Output as _weir_v1_ListSchemaVersionsRequest__Output } from '../../weir/v1/ListSchemaVersionsRequest.ts';
import type { ListSchemaVersionsResponse as _weir_v1_ListSchemaVersionsResponse, ListSchemaVersionsResponse__Output as _weir_v1_ListSchemaVersionsResponse__Output } from '../../weir/v1/ListSchemaVersionsResponse.ts';
import type { ListSubjectsRequest as _weir_v1_ListSubjectsRequest, ListSubjectsRequest__Output as _weir_v1_ListSubjectsRequest__Output } from '../../weir/v1/ListSubjectsRequest.ts';
import type { ListSubjectsResponse as _weir_v1_ListSubjectsResponse, ListSubjectsResponse__Output as _weir_v1_ListSubjectsResponse__Output } from '../../weir/v1/ListSubjectsResponse.ts';
import type { LookupSchemaRequest as _weir_v1_LookupSchemaRequest, LookupSchemaRequest__Output as _weir_v1_LookupSchemaRequest__Output } from '../../weir/v1/LookupSchemaRequest.ts';
import type { RegisterSchemaRequest as _weir_v1_RegisterSchemaRequest, RegisterSchemaRequest__Output as _weir_v1_RegisterSchemaRequest__Output } from '../../weir/v1/RegisterSchemaRequest.ts';
import type { SchemaConfigResponse as _weir_v1_SchemaConfigResponse, SchemaConfigResponse__Output as _weir_v1_SchemaConfigResponse__Output } from '../../weir/v1/SchemaConfigResponse.ts';
import type { SchemaModeResponse as _weir_v1_SchemaModeResponse, SchemaModeResponse__Output as _weir_v1_SchemaModeResponse__Output } from '../../weir/v1/SchemaModeResponse.ts';
import type { SchemaVersionResponse as _weir_v1_SchemaVersionResponse, SchemaVersionResponse__Output as _weir_v1_SchemaVersionResponse__Output } from '../../weir/v1/SchemaVersionResponse.ts';
import type { SetSchemaConfigRequest as _weir_v1_SetSchemaConfigRequest, SetSchemaConfigRequest__Output as _weir_v1_SetSchemaConfigRequest__Output } from '../../weir/v1/SetSchemaConfigRequest.ts';
import type { SetSchemaModeRequest as _weir_v1_SetSchemaModeRequest, SetSchemaModeRequest__Output as _weir_v1_SetSchemaModeRequest__Output } from '../../weir/v1/SetSchemaModeRequest.ts';

export interface SchemasClient extends grpc.Client {
  CheckSchema(argument: _weir_v1_CheckSchemaRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_CheckSchemaResponse__Output>): grpc.ClientUnaryCall;
  CheckSchema(argument: _weir_v1_CheckSchemaRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_CheckSchemaResponse__Output>): grpc.ClientUnaryCall;
  CheckSchema(argument: _weir_v1_CheckSchemaRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_CheckSchemaResponse__Output>): grpc.ClientUnaryCall;
  CheckSchema(argument: _weir_v1_CheckSchemaRequest, callback: grpc.requestCallback<_weir_v1_CheckSchemaResponse__Output>): grpc.ClientUnaryCall;
  checkSchema(argument: _weir_v1_CheckSchemaRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_CheckSchemaResponse__Output>): grpc.ClientUnaryCall;
  checkSchema(argument: _weir_v1_CheckSchemaRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_CheckSchemaResponse__Output>): grpc.ClientUnaryCall;
  checkSchema(argument: _weir_v1_CheckSchemaRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_CheckSchemaResponse__Output>): grpc.ClientUnaryCall;
  checkSchema(argument: _weir_v1_CheckSchemaRequest, callback: grpc.requestCallback<_weir_v1_CheckSchemaResponse__Output>): grpc.ClientUnaryCall;
  
  DeleteSchemaConfig(argument: _weir_v1_DeleteSchemaSettingRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_SchemaConfigResponse__Output>): grpc.ClientUnaryCall;
  DeleteSchemaConfig(argument: _weir_v1_DeleteSchemaSettingRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_SchemaConfigResponse__Output>): grpc.ClientUnaryCall;
  DeleteSchemaConfig(argument: _weir_v1_DeleteSchemaSettingRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_SchemaConfigResponse__Output>): grpc.ClientUnaryCall;
  DeleteSchemaConfig(argument: _weir_v1_DeleteSchemaSettingRequest, callback: grpc.requestCallback<_weir_v1_SchemaConfigResponse__Output>): grpc.ClientUnaryCall;
  deleteSchemaConfig(argument: _weir_v1_DeleteSchemaSettingRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_SchemaConfigResponse__Output>): grpc.ClientUnaryCall;
  deleteSchemaConfig(argument: _weir_v1_DeleteSchemaSettingRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_SchemaConfigResponse__Output>): grpc.ClientUnaryCall;
  deleteSchemaConfig(argument: _weir_v1_DeleteSchemaSettingRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_SchemaConfigResponse__Output>): grpc.ClientUnaryCall;
  deleteSchemaConfig(argument: _weir_v1_DeleteSchemaSettingRequest, callback: grpc.requestCallback<_weir_v1_SchemaConfigResponse__Output>): grpc.ClientUnaryCall;
  
  DeleteSchemaMode(argument: _weir_v1_DeleteSchemaSettingRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_SchemaModeResponse__Output>): grpc.ClientUnaryCall;
  DeleteSchemaMode(argument: _weir_v1_DeleteSchemaSettingRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_SchemaModeResponse__Output>): grpc.ClientUnaryCall;
  DeleteSchemaMode(argument: _weir_v1_DeleteSchemaSettingRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_SchemaModeResponse__Output>): grpc.ClientUnaryCall;
  DeleteSchemaMode(argument: _weir_v1_DeleteSchemaSettingRequest, callback: grpc.requestCallback<_weir_v1_SchemaModeResponse__Output>): grpc.ClientUnaryCall;
  deleteSchemaMode(argument: _weir_v1_DeleteSchemaSettingRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_SchemaModeResponse__Output>): grpc.ClientUnaryCall;
  deleteSchemaMode(argument: _weir_v1_DeleteSchemaSettingRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_SchemaModeResponse__Output>): grpc.ClientUnaryCall;
  deleteSchemaMode(argument: _weir_v1_DeleteSchemaSettingRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_SchemaModeResponse__Output>): grpc.ClientUnaryCall;
  deleteSchemaMode(argument: _weir_v1_DeleteSchemaSettingRequest, callback: grpc.requestCallback<_weir_v1_SchemaModeResponse__Output>): grpc.ClientUnaryCall;
  
  DeleteSchemaVersion(argument: _weir_v1_DeleteSchemaVersionRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DeleteSchemasResponse__Output>): grpc.ClientUnaryCall;
  DeleteSchemaVersion(argument: _weir_v1_DeleteSchemaVersionRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_DeleteSchemasResponse__Output>): grpc.ClientUnaryCall;
  DeleteSchemaVersion(argument: _weir_v1_DeleteSchemaVersionRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DeleteSchemasResponse__Output>): grpc.ClientUnaryCall;
  DeleteSchemaVersion(argument: _weir_v1_DeleteSchemaVersionRequest, callback: grpc.requestCallback<_weir_v1_DeleteSchemasResponse__Output>): grpc.ClientUnaryCall;
  deleteSchemaVersion(argument: _weir_v1_DeleteSchemaVersionRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DeleteSchemasResponse__Output>): grpc.ClientUnaryCall;
  deleteSchemaVersion(argument: _weir_v1_DeleteSchemaVersionRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_DeleteSchemasResponse__Output>): grpc.ClientUnaryCall;
  deleteSchemaVersion(argument: _weir_v1_DeleteSchemaVersionRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DeleteSchemasResponse__Output>): grpc.ClientUnaryCall;
  deleteSchemaVersion(argument: _weir_v1_DeleteSchemaVersionRequest, callback: grpc.requestCallback<_weir_v1_DeleteSchemasResponse__Output>): grpc.ClientUnaryCall;
  
  DeleteSubject(argument: _weir_v1_DeleteSubjectRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DeleteSchemasResponse__Output>): grpc.ClientUnaryCall;
  DeleteSubject(argument: _weir_v1_DeleteSubjectRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_DeleteSchemasResponse__Output>): grpc.ClientUnaryCall;
  DeleteSubject(argument: _weir_v1_DeleteSubjectRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DeleteSchemasResponse__Output>): grpc.ClientUnaryCall;
  DeleteSubject(argument: _weir_v1_DeleteSubjectRequest, callback: grpc.requestCallback<_weir_v1_DeleteSchemasResponse__Output>): grpc.ClientUnaryCall;
  deleteSubject(argument: _weir_v1_DeleteSubjectRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DeleteSchemasResponse__Output>): grpc.ClientUnaryCall;
  deleteSubject(argument: _weir_v1_DeleteSubjectRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_DeleteSchemasResponse__Output>): grpc.ClientUnaryCall;
  deleteSubject(argument: _weir_v1_DeleteSubjectRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DeleteSchemasResponse__Output>): grpc.ClientUnaryCall;
  deleteSubject(argument: _weir_v1_DeleteSubjectRequest, callback: grpc.requestCallback<_weir_v1_DeleteSchemasResponse__Output>): grpc.ClientUnaryCall;
  
  GetSchema(argument: _weir_v1_GetSchemaRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_GetSchemaResponse__Output>): grpc.ClientUnaryCall;
  GetSchema(argument: _weir_v1_GetSchemaRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_GetSchemaResponse__Output>): grpc.ClientUnaryCall;
  GetSchema(argument: _weir_v1_GetSchemaRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_GetSchemaResponse__Output>): grpc.ClientUnaryCall;
  GetSchema(argument: _weir_v1_GetSchemaRequest, callback: grpc.requestCallback<_weir_v1_GetSchemaResponse__Output>): grpc.ClientUnaryCall;
  getSchema(argument: _weir_v1_GetSchemaRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_GetSchemaResponse__Output>): grpc.ClientUnaryCall;
  getSchema(argument: _weir_v1_GetSchemaRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_GetSchemaResponse__Output>): grpc.ClientUnaryCall;
  getSchema(argument: _weir_v1_GetSchemaRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_GetSchemaResponse__Output>): grpc.ClientUnaryCall;
  getSchema(argument: _weir_v1_GetSchemaRequest, callback: grpc.requestCallback<_weir_v1_GetSchemaResponse__Output>): grpc.ClientUnaryCall;
  
  GetSchemaConfig(argument: _weir_v1_GetSchemaSettingRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_SchemaConfigResponse__Output>): grpc.ClientUnaryCall;
  GetSchemaConfig(argument: _weir_v1_GetSchemaSettingRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_SchemaConfigResponse__Output>): grpc.ClientUnaryCall;
  GetSchemaConfig(argument: _weir_v1_GetSchemaSettingRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_SchemaConfigResponse__Output>): grpc.ClientUnaryCall;
  GetSchemaConfig(argument: _weir_v1_GetSchemaSettingRequest, callback: grpc.requestCallback<_weir_v1_SchemaConfigResponse__Output>): grpc.ClientUnaryCall;
  getSchemaConfig(argument: _weir_v1_GetSchemaSettingRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_SchemaConfigResponse__Output>): grpc.ClientUnaryCall;
  getSchemaConfig(argument: _weir_v1_GetSchemaSettingRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_SchemaConfigResponse__Output>): grpc.ClientUnaryCall;
  getSchemaConfig(argument: _weir_v1_GetSchemaSettingRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_SchemaConfigResponse__Output>): grpc.ClientUnaryCall;
  getSchemaConfig(argument: _weir_v1_GetSchemaSettingRequest, callback: grpc.requestCallback<_weir_v1_SchemaConfigResponse__Output>): grpc.ClientUnaryCall;
  
  GetSchemaMode(argument: _weir_v1_GetSchemaSettingRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_SchemaModeResponse__Output>): grpc.ClientUnaryCall;
  GetSchemaMode(argument: _weir_v1_GetSchemaSettingRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_SchemaModeResponse__Output>): grpc.ClientUnaryCall;
  GetSchemaMode(argument: _weir_v1_GetSchemaSettingRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_SchemaModeResponse__Output>): grpc.ClientUnaryCall;
  GetSchemaMode(argument: _weir_v1_GetSchemaSettingRequest, callback: grpc.requestCallback<_weir_v1_SchemaModeResponse__Output>): grpc.ClientUnaryCall;
  getSchemaMode(argument: _weir_v1_GetSchemaSettingRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_SchemaModeResponse__Output>): grpc.ClientUnaryCall;
  getSchemaMode(argument: _weir_v1_GetSchemaSettingRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_SchemaModeResponse__Output>): grpc.ClientUnaryCall;
  getSchemaMode(argument: _weir_v1_GetSchemaSettingRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_SchemaModeResponse__Output>): grpc.ClientUnaryCall;
  getSchemaMode(argument: _weir_v1_GetSchemaSettingRequest, callback: grpc.requestCallback<_weir_v1_SchemaModeResponse__Output>): grpc.ClientUnaryCall;
  
  GetSchemaVersion(argument: _weir_v1_GetSchemaVersionRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_SchemaVersionResponse__Output>): grpc.ClientUnaryCall;
  GetSchemaVersion(argument: _weir_v1_GetSchemaVersionRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_SchemaVersionResponse__Output>): grpc.ClientUnaryCall;
  GetSchemaVersion(argument: _weir_v1_GetSchemaVersionRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_SchemaVersionResponse__Output>): grpc.ClientUnaryCall;
  GetSchemaVersion(argument: _weir_v1_GetSchemaVersionRequest, callback: grpc.requestCallback<_weir_v1_SchemaVersionResponse__Output>): grpc.ClientUnaryCall;
  getSchemaVersion(argument: _weir_v1_GetSchemaVersionRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_SchemaVersionResponse__Output>): grpc.ClientUnaryCall;
  getSchemaVersion(argument: _weir_v1_GetSchemaVersionRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_SchemaVersionResponse__Output>): grpc.ClientUnaryCall;
  getSchemaVersion(argument: _weir_v1_GetSchemaVersionRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_SchemaVersionResponse__Output>): grpc.ClientUnaryCall;
  getSchemaVersion(argument: _weir_v1_GetSchemaVersionRequest, callback: grpc.requestCallback<_weir_v1_SchemaVersionResponse__Output>): grpc.ClientUnaryCall;
  
  ListSchemaReferrers(argument: _weir_v1_ListSchemaReferrersRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListSchemaReferrersResponse__Output>): grpc.ClientUnaryCall;
  ListSchemaReferrers(argument: _weir_v1_ListSchemaReferrersRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ListSchemaReferrersResponse__Output>): grpc.ClientUnaryCall;
  ListSchemaReferrers(argument: _weir_v1_ListSchemaReferrersRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListSchemaReferrersResponse__Output>): grpc.ClientUnaryCall;
  ListSchemaReferrers(argument: _weir_v1_ListSchemaReferrersRequest, callback: grpc.requestCallback<_weir_v1_ListSchemaReferrersResponse__Output>): grpc.ClientUnaryCall;
  listSchemaReferrers(argument: _weir_v1_ListSchemaReferrersRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListSchemaReferrersResponse__Output>): grpc.ClientUnaryCall;
  listSchemaReferrers(argument: _weir_v1_ListSchemaReferrersRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ListSchemaReferrersResponse__Output>): grpc.ClientUnaryCall;
  listSchemaReferrers(argument: _weir_v1_ListSchemaReferrersRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListSchemaReferrersResponse__Output>): grpc.ClientUnaryCall;
  listSchemaReferrers(argument: _weir_v1_ListSchemaReferrersRequest, callback: grpc.requestCallback<_weir_v1_ListSchemaReferrersResponse__Output>): grpc.ClientUnaryCall;
  
  ListSchemaVersions(argument: _weir_v1_ListSchemaVersionsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListSchemaVersionsResponse__Output>): grpc.ClientUnaryCall;
  ListSchemaVersions(argument: _weir_v1_ListSchemaVersionsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ListSchemaVersionsResponse__Output>): grpc.ClientUnaryCall;
  ListSchemaVersions(argument: _weir_v1_ListSchemaVersionsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListSchemaVersionsResponse__Output>): grpc.ClientUnaryCall;
  ListSchemaVersions(argument: _weir_v1_ListSchemaVersionsRequest, callback: grpc.requestCallback<_weir_v1_ListSchemaVersionsResponse__Output>): grpc.ClientUnaryCall;
  listSchemaVersions(argument: _weir_v1_ListSchemaVersionsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListSchemaVersionsResponse__Output>): grpc.ClientUnaryCall;
  listSchemaVersions(argument: _weir_v1_ListSchemaVersionsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ListSchemaVersionsResponse__Output>): grpc.ClientUnaryCall;
  listSchemaVersions(argument: _weir_v1_ListSchemaVersionsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListSchemaVersionsResponse__Output>): grpc.ClientUnaryCall;
  listSchemaVersions(argument: _weir_v1_ListSchemaVersionsRequest, callback: grpc.requestCallback<_weir_v1_ListSchemaVersionsResponse__Output>): grpc.ClientUnaryCall;
  
  ListSubjects(argument: _weir_v1_ListSubjectsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListSubjectsResponse__Output>): grpc.ClientUnaryCall;
  ListSubjects(argument: _weir_v1_ListSubjectsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ListSubjectsResponse__Output>): grpc.ClientUnaryCall;
  ListSubjects(argument: _weir_v1_ListSubjectsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListSubjectsResponse__Output>): grpc.ClientUnaryCall;
  ListSubjects(argument: _weir_v1_ListSubjectsRequest, callback: grpc.requestCallback<_weir_v1_ListSubjectsResponse__Output>): grpc.ClientUnaryCall;
  listSubjects(argument: _weir_v1_ListSubjectsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListSubjectsResponse__Output>): grpc.ClientUnaryCall;
  listSubjects(argument: _weir_v1_ListSubjectsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ListSubjectsResponse__Output>): grpc.ClientUnaryCall;
  listSubjects(argument: _weir_v1_ListSubjectsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListSubjectsResponse__Output>): grpc.ClientUnaryCall;
  listSubjects(argument: _weir_v1_ListSubjectsRequest, callback: grpc.requestCallback<_weir_v1_ListSubjectsResponse__Output>): grpc.ClientUnaryCall;
  
  LookupSchema(argument: _weir_v1_LookupSchemaRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_SchemaVersionResponse__Output>): grpc.ClientUnaryCall;
  LookupSchema(argument: _weir_v1_LookupSchemaRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_SchemaVersionResponse__Output>): grpc.ClientUnaryCall;
  LookupSchema(argument: _weir_v1_LookupSchemaRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_SchemaVersionResponse__Output>): grpc.ClientUnaryCall;
  LookupSchema(argument: _weir_v1_LookupSchemaRequest, callback: grpc.requestCallback<_weir_v1_SchemaVersionResponse__Output>): grpc.ClientUnaryCall;
  lookupSchema(argument: _weir_v1_LookupSchemaRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_SchemaVersionResponse__Output>): grpc.ClientUnaryCall;
  lookupSchema(argument: _weir_v1_LookupSchemaRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_SchemaVersionResponse__Output>): grpc.ClientUnaryCall;
  lookupSchema(argument: _weir_v1_LookupSchemaRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_SchemaVersionResponse__Output>): grpc.ClientUnaryCall;
  lookupSchema(argument: _weir_v1_LookupSchemaRequest, callback: grpc.requestCallback<_weir_v1_SchemaVersionResponse__Output>): grpc.ClientUnaryCall;
  
  RegisterSchema(argument: _weir_v1_RegisterSchemaRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_SchemaVersionResponse__Output>): grpc.ClientUnaryCall;
  RegisterSchema(argument: _weir_v1_RegisterSchemaRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_SchemaVersionResponse__Output>): grpc.ClientUnaryCall;
  RegisterSchema(argument: _weir_v1_RegisterSchemaRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_SchemaVersionResponse__Output>): grpc.ClientUnaryCall;
  RegisterSchema(argument: _weir_v1_RegisterSchemaRequest, callback: grpc.requestCallback<_weir_v1_SchemaVersionResponse__Output>): grpc.ClientUnaryCall;
  registerSchema(argument: _weir_v1_RegisterSchemaRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_SchemaVersionResponse__Output>): grpc.ClientUnaryCall;
  registerSchema(argument: _weir_v1_RegisterSchemaRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_SchemaVersionResponse__Output>): grpc.ClientUnaryCall;
  registerSchema(argument: _weir_v1_RegisterSchemaRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_SchemaVersionResponse__Output>): grpc.ClientUnaryCall;
  registerSchema(argument: _weir_v1_RegisterSchemaRequest, callback: grpc.requestCallback<_weir_v1_SchemaVersionResponse__Output>): grpc.ClientUnaryCall;
  
  SetSchemaConfig(argument: _weir_v1_SetSchemaConfigRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_SchemaConfigResponse__Output>): grpc.ClientUnaryCall;
  SetSchemaConfig(argument: _weir_v1_SetSchemaConfigRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_SchemaConfigResponse__Output>): grpc.ClientUnaryCall;
  SetSchemaConfig(argument: _weir_v1_SetSchemaConfigRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_SchemaConfigResponse__Output>): grpc.ClientUnaryCall;
  SetSchemaConfig(argument: _weir_v1_SetSchemaConfigRequest, callback: grpc.requestCallback<_weir_v1_SchemaConfigResponse__Output>): grpc.ClientUnaryCall;
  setSchemaConfig(argument: _weir_v1_SetSchemaConfigRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_SchemaConfigResponse__Output>): grpc.ClientUnaryCall;
  setSchemaConfig(argument: _weir_v1_SetSchemaConfigRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_SchemaConfigResponse__Output>): grpc.ClientUnaryCall;
  setSchemaConfig(argument: _weir_v1_SetSchemaConfigRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_SchemaConfigResponse__Output>): grpc.ClientUnaryCall;
  setSchemaConfig(argument: _weir_v1_SetSchemaConfigRequest, callback: grpc.requestCallback<_weir_v1_SchemaConfigResponse__Output>): grpc.ClientUnaryCall;
  
  SetSchemaMode(argument: _weir_v1_SetSchemaModeRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_SchemaModeResponse__Output>): grpc.ClientUnaryCall;
  SetSchemaMode(argument: _weir_v1_SetSchemaModeRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_SchemaModeResponse__Output>): grpc.ClientUnaryCall;
  SetSchemaMode(argument: _weir_v1_SetSchemaModeRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_SchemaModeResponse__Output>): grpc.ClientUnaryCall;
  SetSchemaMode(argument: _weir_v1_SetSchemaModeRequest, callback: grpc.requestCallback<_weir_v1_SchemaModeResponse__Output>): grpc.ClientUnaryCall;
  setSchemaMode(argument: _weir_v1_SetSchemaModeRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_SchemaModeResponse__Output>): grpc.ClientUnaryCall;
  setSchemaMode(argument: _weir_v1_SetSchemaModeRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_SchemaModeResponse__Output>): grpc.ClientUnaryCall;
  setSchemaMode(argument: _weir_v1_SetSchemaModeRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_SchemaModeResponse__Output>): grpc.ClientUnaryCall;
  setSchemaMode(argument: _weir_v1_SetSchemaModeRequest, callback: grpc.requestCallback<_weir_v1_SchemaModeResponse__Output>): grpc.ClientUnaryCall;
  
}

export interface SchemasHandlers extends grpc.UntypedServiceImplementation {
  CheckSchema: grpc.handleUnaryCall<_weir_v1_CheckSchemaRequest__Output, _weir_v1_CheckSchemaResponse>;
  
  DeleteSchemaConfig: grpc.handleUnaryCall<_weir_v1_DeleteSchemaSettingRequest__Output, _weir_v1_SchemaConfigResponse>;
  
  DeleteSchemaMode: grpc.handleUnaryCall<_weir_v1_DeleteSchemaSettingRequest__Output, _weir_v1_SchemaModeResponse>;
  
  DeleteSchemaVersion: grpc.handleUnaryCall<_weir_v1_DeleteSchemaVersionRequest__Output, _weir_v1_DeleteSchemasResponse>;
  
  DeleteSubject: grpc.handleUnaryCall<_weir_v1_DeleteSubjectRequest__Output, _weir_v1_DeleteSchemasResponse>;
  
  GetSchema: grpc.handleUnaryCall<_weir_v1_GetSchemaRequest__Output, _weir_v1_GetSchemaResponse>;
  
  GetSchemaConfig: grpc.handleUnaryCall<_weir_v1_GetSchemaSettingRequest__Output, _weir_v1_SchemaConfigResponse>;
  
  GetSchemaMode: grpc.handleUnaryCall<_weir_v1_GetSchemaSettingRequest__Output, _weir_v1_SchemaModeResponse>;
  
  GetSchemaVersion: grpc.handleUnaryCall<_weir_v1_GetSchemaVersionRequest__Output, _weir_v1_SchemaVersionResponse>;
  
  ListSchemaReferrers: grpc.handleUnaryCall<_weir_v1_ListSchemaReferrersRequest__Output, _weir_v1_ListSchemaReferrersResponse>;
  
  ListSchemaVersions: grpc.handleUnaryCall<_weir_v1_ListSchemaVersionsRequest__Output, _weir_v1_ListSchemaVersionsResponse>;
  
  ListSubjects: grpc.handleUnaryCall<_weir_v1_ListSubjectsRequest__Output, _weir_v1_ListSubjectsResponse>;
  
  LookupSchema: grpc.handleUnaryCall<_weir_v1_LookupSchemaRequest__Output, _weir_v1_SchemaVersionResponse>;
  
  RegisterSchema: grpc.handleUnaryCall<_weir_v1_RegisterSchemaRequest__Output, _weir_v1_SchemaVersionResponse>;
  
  SetSchemaConfig: grpc.handleUnaryCall<_weir_v1_SetSchemaConfigRequest__Output, _weir_v1_SchemaConfigResponse>;
  
  SetSchemaMode: grpc.handleUnaryCall<_weir_v1_SetSchemaModeRequest__Output, _weir_v1_SchemaModeResponse>;
  
}

export interface SchemasDefinition extends grpc.ServiceDefinition {
  CheckSchema: MethodDefinition<_weir_v1_CheckSchemaRequest, _weir_v1_CheckSchemaResponse, _weir_v1_CheckSchemaRequest__Output, _weir_v1_CheckSchemaResponse__Output>
  DeleteSchemaConfig: MethodDefinition<_weir_v1_DeleteSchemaSettingRequest, _weir_v1_SchemaConfigResponse, _weir_v1_DeleteSchemaSettingRequest__Output, _weir_v1_SchemaConfigResponse__Output>
  DeleteSchemaMode: MethodDefinition<_weir_v1_DeleteSchemaSettingRequest, _weir_v1_SchemaModeResponse, _weir_v1_DeleteSchemaSettingRequest__Output, _weir_v1_SchemaModeResponse__Output>
  DeleteSchemaVersion: MethodDefinition<_weir_v1_DeleteSchemaVersionRequest, _weir_v1_DeleteSchemasResponse, _weir_v1_DeleteSchemaVersionRequest__Output, _weir_v1_DeleteSchemasResponse__Output>
  DeleteSubject: MethodDefinition<_weir_v1_DeleteSubjectRequest, _weir_v1_DeleteSchemasResponse, _weir_v1_DeleteSubjectRequest__Output, _weir_v1_DeleteSchemasResponse__Output>
  GetSchema: MethodDefinition<_weir_v1_GetSchemaRequest, _weir_v1_GetSchemaResponse, _weir_v1_GetSchemaRequest__Output, _weir_v1_GetSchemaResponse__Output>
  GetSchemaConfig: MethodDefinition<_weir_v1_GetSchemaSettingRequest, _weir_v1_SchemaConfigResponse, _weir_v1_GetSchemaSettingRequest__Output, _weir_v1_SchemaConfigResponse__Output>
  GetSchemaMode: MethodDefinition<_weir_v1_GetSchemaSettingRequest, _weir_v1_SchemaModeResponse, _weir_v1_GetSchemaSettingRequest__Output, _weir_v1_SchemaModeResponse__Output>
  GetSchemaVersion: MethodDefinition<_weir_v1_GetSchemaVersionRequest, _weir_v1_SchemaVersionResponse, _weir_v1_GetSchemaVersionRequest__Output, _weir_v1_SchemaVersionResponse__Output>
  ListSchemaReferrers: MethodDefinition<_weir_v1_ListSchemaReferrersRequest, _weir_v1_ListSchemaReferrersResponse, _weir_v1_ListSchemaReferrersRequest__Output, _weir_v1_ListSchemaReferrersResponse__Output>
  ListSchemaVersions: MethodDefinition<_weir_v1_ListSchemaVersionsRequest, _weir_v1_ListSchemaVersionsResponse, _weir_v1_ListSchemaVersionsRequest__Output, _weir_v1_ListSchemaVersionsResponse__Output>
  ListSubjects: MethodDefinition<_weir_v1_ListSubjectsRequest, _weir_v1_ListSubjectsResponse, _weir_v1_ListSubjectsRequest__Output, _weir_v1_ListSubjectsResponse__Output>
  LookupSchema: MethodDefinition<_weir_v1_LookupSchemaRequest, _weir_v1_SchemaVersionResponse, _weir_v1_LookupSchemaRequest__Output, _weir_v1_SchemaVersionResponse__Output>
  RegisterSchema: MethodDefinition<_weir_v1_RegisterSchemaRequest, _weir_v1_SchemaVersionResponse, _weir_v1_RegisterSchemaRequest__Output, _weir_v1_SchemaVersionResponse__Output>
  SetSchemaConfig: MethodDefinition<_weir_v1_SetSchemaConfigRequest, _weir_v1_SchemaConfigResponse, _weir_v1_SetSchemaConfigRequest__Output, _weir_v1_SchemaConfigResponse__Output>
  SetSchemaMode: MethodDefinition<_weir_v1_SetSchemaModeRequest, _weir_v1_SchemaModeResponse, _weir_v1_SetSchemaModeRequest__Output, _weir_v1_SchemaModeResponse__Output>
}
