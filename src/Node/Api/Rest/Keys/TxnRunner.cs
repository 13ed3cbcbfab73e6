using System.Text.Json;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Node.Memory;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Api.Rest.Keys;

/// <summary>Runs a transaction and returns the result of each operation.</summary>
internal sealed class TxnRunner(IKeyValueService keys, long maxRequestBytes)
{
    // JSON may need six characters for one byte of a value.
    private const int CharactersPerByte = 6;

    public async Task HandleAsync(RestCall call)
    {
        call.Query.AllowParameters();
        TxnRequest request = TxnReader.Read(await ValueBody.ReadAsync(call.Http, maxRequestBytes * CharactersPerByte, call.Context.Cancellation));
        ClientBuffers buffers = HttpBuffers.MemoryOf(call.Http).Responses;
        (TxnResponse response, long bytes) =
            await buffers.GetAsync<TxnRequest, TxnResponse>(keys.TxnAsync, request, call.Context, WholeResponses.CopiesAsJson);
        using IDisposable? held = HttpBuffers.Hold(call.Http, buffers, bytes);
        await JsonResponse.WriteAsync(call.Http, StatusCodes.Status200OK, json => Write(json, response));
    }

    private static void Write(Utf8JsonWriter json, TxnResponse response)
    {
        json.WriteStartObject();
        json.WriteBoolean("succeeded", response.Succeeded);
        json.WriteNumber("revision", response.Header.Revision);
        json.WriteStartArray("results");
        foreach (ResponseOp result in response.Responses)
        {
            json.WriteStartObject();
            WriteResult(json, result);
            json.WriteEndObject();
        }

        json.WriteEndArray();
        json.WriteEndObject();
    }

    private static void WriteResult(Utf8JsonWriter json, ResponseOp result)
    {
        switch (result.ResponseCase)
        {
            case ResponseOp.ResponseOneofCase.ResponseRange:
                json.WriteString("op", "get");
                json.WriteNumber("count", result.ResponseRange.Count);
                json.WriteStartArray("keys");
                foreach (KeyValue kv in result.ResponseRange.Kvs)
                {
                    json.WriteKeyValue(kv, withValue: true);
                }

                json.WriteEndArray();
                break;
            case ResponseOp.ResponseOneofCase.ResponseDeleteRange:
                json.WriteString("op", "delete");
                json.WriteNumber("deleted", result.ResponseDeleteRange.Deleted);
                break;
            default:
                json.WriteString("op", "put");
                break;
        }
    }
}
