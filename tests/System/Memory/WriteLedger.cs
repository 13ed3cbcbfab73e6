using System.Collections.Concurrent;
using Google.Protobuf;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Client;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Memory;

/// <summary>The answers to puts, each of which has its own key, so that the store shows what each one did. Thread-safe.</summary>
internal sealed class WriteLedger
{
    private readonly string _folder = $"kw/{Guid.NewGuid():N}";
    private readonly ConcurrentDictionary<string, (Outcome Outcome, string Text, long Revision)> _answers = new();
    private int _keys;

    /// <summary>Clients of gRPC report this reset as ResourceExhausted, so their callers take it for a refusal.</summary>
    public static bool IsResetForLoad(string error) => error.Contains("ENHANCE_YOUR_CALM", StringComparison.Ordinal);

    /// <summary>Repeats a read until it is answered.</summary>
    public static Task<RangeResponse> ReadAsync(EtcdClient client, RangeRequest request) =>
        Eventually.GetAsync("the answer to a read", async () => (await client.RangeAsync(request, Eventually.Deadline)).Response);

    public string NewKey() => $"{_folder}/{Interlocked.Increment(ref _keys)}";

    /// <param name="revision">0 if the answer does not have it.</param>
    public void Enter(string key, Outcome outcome, string text, long revision = 0) => _answers[key] = (outcome, text, revision);

    public async Task<Answer<PutResponse>> PutAsync(EtcdClient client, ByteString value)
    {
        string key = NewKey();
        Answer<PutResponse> answer = await client.PutAsync(new PutRequest { Key = MemoryLoads.KeyOf(key), Value = value }, Eventually.Deadline);
        bool readsAsRefusal = answer.Code == StatusCode.ResourceExhausted || IsResetForLoad(answer.Text);
        Enter(key, readsAsRefusal ? Outcome.Refused : answer.Outcome, answer.Text, answer.Response?.Header.Revision ?? 0);
        return answer;
    }

    /// <summary>Fails unless each acknowledged put is stored, no refused one is, and none ran twice. Returns the numbers of the answers.</summary>
    public async Task<string> CheckAndDeleteAsync(EtcdClient client)
    {
        ByteString start = MemoryLoads.KeyOf(_folder + "/");
        ByteString end = MemoryLoads.KeyOf(_folder + "0");
        RangeResponse list = await ReadAsync(client, new RangeRequest { Key = start, RangeEnd = end, KeysOnly = true });
        var stored = list.Kvs.ToDictionary(pair => pair.Key.ToStringUtf8());
        Assert.All(list.Kvs, pair => Assert.Equal(1, pair.Version));
        foreach ((string key, (Outcome outcome, string text, long revision)) in _answers)
        {
            bool isStored = stored.TryGetValue(key, out KeyValue? pair);
            Assert.False(outcome == Outcome.Refused && isStored, $"{key} is stored, but its put was refused: {text}");
            Assert.False(outcome == Outcome.Ok && !isStored, $"the put of {key} was acknowledged, but it is not stored");
            Assert.True(revision == 0 || revision == pair!.ModRevision, $"{key} is not stored at the revision {revision} of its answer");
        }

        var deletion = new DeleteRangeRequest { Key = start, RangeEnd = end };
        await Eventually.TrueAsync("the deletion of the checked keys", async () => (await client.DeleteAsync(deletion, Eventually.Deadline)).IsOk);
        return "puts: " + string.Join(", ", _answers.Values.CountBy(answer => answer.Outcome).Select(count => $"{count.Value} {count.Key}"));
    }
}
