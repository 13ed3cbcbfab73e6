using System.Text;
using WebEtcd.Logic.Runs;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Node.Tests.Runs;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Runs;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Tests.Writes;

public enum WriteSize
{
    /// <summary>Three keys.</summary>
    Small,

    /// <summary>More keys than a line of the audit log or a client's transaction has, and more bytes than one request.</summary>
    Large,
}

/// <summary>Makes a prepared write.</summary>
internal delegate Task<WriteAnswer> Write();

/// <param name="Refusal">The code of the REST API for the error; null after success.</param>
/// <param name="Revisions">The first and last revision that the answer names as written.</param>
internal sealed record WriteAnswer(string? Refusal, (long First, long Last) Revisions = default, string Detail = "")
{
    public static WriteAnswer Of(EtcdError error) => new(ServiceProblems.Of(error).Code, Detail: error.Message);

    public void AssertRefusal(string? code) =>
        Assert.True(Refusal == code, $"The answer is {Refusal ?? "a success"}, not {code ?? "a success"}. {Detail}");
}

/// <summary>The values of keys before a write, and the value that it gives all of them. Only old values contain an x.</summary>
internal sealed record WriteShape(IReadOnlyList<(string Name, string Value)> Old, string NewValue)
{
    private const int LargeCount = 310;

    public IEnumerable<(string Name, string Value)> New => Old.Select(key => (key.Name, NewValue));

    /// <summary>For ways that move values, and so have no old ones: the heavier of both.</summary>
    public IEnumerable<(string Name, string Value)> Moved =>
        Old.Select(key => key.Value.Length > NewValue.Length ? key : (key.Name, NewValue));

    /// <summary>The request is small. At the large size, the last ten old values make its events heavier than 4 MiB.</summary>
    public static WriteShape Shrinking(WriteSize size) => Of(size, "new", index => index >= LargeCount - 10 ? 440_000 : 10);

    /// <summary>At the large size, the new values exceed one request.</summary>
    public static WriteShape Growing(WriteSize size) => Of(size, new string('n', 5_500), _ => 1);

    public static WriteShape Light(WriteSize size) => Of(size, "new", _ => 1);

    private static WriteShape Of(WriteSize size, string newValue, Func<int, int> oldBytes) => new(
        [.. Enumerable.Range(0, size == WriteSize.Small ? 3 : LargeCount)
            .Select(index => ($"k{index:d3}", new string('x', oldBytes(index))))],
        newValue);
}

/// <summary>One write into a folder of its own: the member, the caller and the keys.</summary>
/// <param name="Folder">Contains <see cref="Source"/> and <see cref="Target"/>.</param>
internal sealed record WriteScene(WriteLab Lab, WriteMember Member, string Folder, WriteShape Shape, string User, CallContext Caller)
{
    public string Source => Folder + "from/";

    public string Target => Folder + "to/";

    /// <summary>The key that a run writes last.</summary>
    public string LastKey => Target + Shape.Old[^1].Name;

    /// <summary>Only the write under test carries it.</summary>
    public string Note => $"OPS-12: 银行 is 50% slower in {Folder}";

    public AuthNode Node => Member.Node;

    public static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    /// <summary>The end of the range of a folder.</summary>
    public static string EndOf(string folder) => folder[..^1] + "0";

    public static RangeRequest RangeOf(string folder, long revision = 0) =>
        new() { Key = AuthNode.Bytes(folder), RangeEnd = AuthNode.Bytes(EndOf(folder)), Revision = revision };

    /// <summary>Puts keys in requests that every member accepts, and returns the last revision.</summary>
    public static async Task<long> PutAsync(
        AuthNode node, CallContext caller, string folder, IEnumerable<(string Name, string Value)> keys, long lease = 0)
    {
        long revision = 0;
        foreach (IGrouping<bool, (string Name, string Value)> group in keys.GroupBy(key => key.Value.Length > 10_000))
        {
            foreach ((string Name, string Value)[] chunk in group.Chunk(group.Key ? 1 : 128))
            {
                IEnumerable<PutRequest> puts = chunk.Select(
                    key => new PutRequest { Key = AuthNode.Bytes(folder + key.Name), Value = AuthNode.Bytes(key.Value), Lease = lease });
                var txn = new TxnRequest { Success = { puts.Select(put => new RequestOp { RequestPut = put }) } };
                revision = (await node.Keys.TxnAsync(txn, caller)).Header.Revision;
            }
        }

        return revision;
    }

    public Task<long> PutAsync(string folder, IEnumerable<(string Name, string Value)> keys, long lease = 0) =>
        PutAsync(Node, Member.Root, folder, keys, lease);

    /// <summary>The revision at which each key of <see cref="Folder"/> was last written.</summary>
    public Dictionary<string, long> ReadKeys()
    {
        RangeRequest range = RangeOf(Folder);
        range.KeysOnly = true;
        return Member.Machine.Range(range).Kvs.ToDictionary(key => key.Key.ToStringUtf8(), key => key.ModRevision);
    }

    public Write Rest(HttpMethod method, string path, byte[]? body = null) =>
        async () => (await Member.SendAsync(method, path, body, Caller.WithNote(Note))).Answer;

    /// <summary>Plans and runs an action that only pages offer, with the services that they call.</summary>
    public Write Run(RunAction action) => async () =>
    {
        RunBench page = new(Node, Caller.WithNote(Note));
        try
        {
            BulkRunner run = await page.Service.RunAsync(await page.PlanAsync(action), page.Call);
            return run.Failure is { } failure ? WriteAnswer.Of(failure) : new WriteAnswer(null, run.Revisions);
        }
        catch (EtcdException refusal)
        {
            return WriteAnswer.Of(refusal.Error);
        }
    };
}
