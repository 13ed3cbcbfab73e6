using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Pages.Help;

/// <summary>A few keys to try the pages with. Adding them overwrites no key, and removing them deletes no other key.</summary>
internal sealed class SampleKeys(IKeyValueService keys)
{
    public const string Folder = "sample/";

    /// <summary>While this key has its value, the other keys are samples too.</summary>
    private static readonly (string Name, string Value) Marker =
        ("README", "These are sample keys. Change the others as you like. The Help page removes them again.");

    private static readonly (string Name, string Value)[] All =
    [
        Marker,
        ("config/shop.json", """{"currency":"EUR","pageSize":20,"payment":{"methods":["card","invoice"],"timeoutSeconds":30}}"""),
        ("config/logging.yaml", "level: info\noutputs:\n  - console\n  - file\n"),
        ("config/greeting", "Hello, 世界"),
        ("features/dark-mode", "true"),
        ("features/new-checkout", "false"),
        ("services/api/1", "10.0.0.11:8080"),
        ("services/api/2", "10.0.0.12:8080"),
    ];

    public static int Count => All.Length;

    public async Task<bool> ExistAsync(CallContext call)
    {
        RangeResponse marker = await keys.RangeAsync(new RangeRequest { Key = KeyOf(Marker.Name) }, call);
        return marker.Kvs is [{ } found] && found.Value.ToStringUtf8() == Marker.Value;
    }

    /// <summary>Returns false, and writes nothing, if one of the keys exists.</summary>
    public async Task<bool> AddAsync(CallContext call)
    {
        var request = new TxnRequest();
        foreach ((string name, string value) in All)
        {
            request.Compare.Add(ConditionalWrites.CompareRevision(KeyOf(name), 0));
            request.Success.Add(new RequestOp { RequestPut = new PutRequest { Key = KeyOf(name), Value = ByteString.CopyFromUtf8(value) } });
        }

        return (await keys.TxnAsync(request, call)).Succeeded;
    }

    /// <summary>Returns false, and deletes nothing, if the keys are not the samples.</summary>
    public async Task<bool> RemoveAsync(CallContext call)
    {
        var isSample = new Compare
        {
            Key = KeyOf(Marker.Name),
            Target = Compare.Types.CompareTarget.Value,
            Result = Compare.Types.CompareResult.Equal,
            Value = ByteString.CopyFromUtf8(Marker.Value),
        };
        IEnumerable<RequestOp> deletions = All.Select(key => new RequestOp { RequestDeleteRange = new() { Key = KeyOf(key.Name) } });
        return (await keys.TxnAsync(new TxnRequest { Compare = { isSample }, Success = { deletions } }, call)).Succeeded;
    }

    private static ByteString KeyOf(string name) => ByteString.CopyFromUtf8(Folder + name);
}
