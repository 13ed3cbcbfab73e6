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
        TxnRequest request = TxnReader.Read(await ValueBody.ReadAsync(call, maxRequestBytes * CharactersPerByte));
        ClientBuffers buffers = HttpBuffers.MemoryOf(call.Http).Responses;
        (TxnResponse response, long bytes) =
            await buffers.GetAsync<TxnRequest, TxnResponse>(keys.TxnAsync, request, call.Context, WholeResponses.CopiesAsJson);
        using IDisposable? held = HttpBuffers.Hold(call.Http, buffers, bytes);
        using JsonPieces output = new(call.Http);
        await WriteAsync(output, response);
        await output.EndAsync();
    }

    private static async Task WriteAsync(JsonPieces output, TxnResponse response)
    {
        Utf8JsonWriter json = output.Json;
        json.WriteStartObject();
        json.WriteBoolean("succeeded", response.Succeeded);
        json.WriteNumber("revision", response.Header.Revision);
        json.WriteStartArray("results");
        foreach (ResponseOp result in response.Responses)
        {
            json.WriteStartObject();
            await WriteResultAsync(output, result);
            json.WriteEndObject();
        }

        json.WriteEndArray();
        json.WriteEndObject();
    }

    private static async ValueTask WriteResultAsync(JsonPieces output, ResponseOp result)
    {
        Utf8JsonWriter json = output.Json;
        switch (result.ResponseCase)
        {
            case ResponseOp.ResponseOneofCase.ResponseRange:
                json.WriteString("op", "get");
                json.WriteNumber("count", result.ResponseRange.Count);
                await output.WriteKeysAsync(result.ResponseRange.Kvs, withValues: true);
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
