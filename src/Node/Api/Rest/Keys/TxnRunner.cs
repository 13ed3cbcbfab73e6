using WebEtcd.Node.Api.Rest.Bodies;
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
        TxnResponse response = await HttpBuffers.AdmitResponseAsync(call.Http, keys.TxnAsync, request, call.Context);
        IEnumerable<TxnStepResultBody> results = response.Responses.Select(static result => new TxnStepResultBody(result));
        await JsonResponse.WriteAsync(call.Http, new TxnResultBody(response.Succeeded, response.Header.Revision, results));
    }
}
