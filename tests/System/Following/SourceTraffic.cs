using System.Globalization;
using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Client;
using WebEtcd.Testing;

namespace WebEtcd.SystemTests.Following;

/// <summary>Clients that write to a followed cluster until it refuses writes. They remember what was acknowledged.</summary>
internal sealed class SourceTraffic(EtcdClient client, int writers)
{
    private const int KeysOfWriter = 5;
    private readonly Dictionary<string, string?>[] _acknowledged = [.. Enumerable.Range(0, writers).Select(_ => new Dictionary<string, string?>(StringComparer.Ordinal))];

    /// <summary>The last acknowledged value of each key; null if it was deleted.</summary>
    public IEnumerable<KeyValuePair<string, string?>> Acknowledged => _acknowledged.SelectMany(static values => values);

    /// <summary>Number of acknowledged writes.</summary>
    public int Count { get; private set; }

    public Task RunAsync(long lease) => Task.WhenAll(Enumerable.Range(0, writers).Select(writer => Task.Run(() => WriteAsync(writer, lease))));

    /// <summary>Compares a cluster with the acknowledged writes.</summary>
    public async Task VerifyAsync(EtcdClient copy)
    {
        foreach ((string key, string? value) in Acknowledged)
        {
            RangeResponse found = (await copy.RangeAsync(new RangeRequest { Key = ByteString.CopyFromUtf8(key) }, Patience.Long)).Value;
            Assert.Equal(value, found.Kvs.SingleOrDefault()?.Value.ToStringUtf8());
        }
    }

    private async Task WriteAsync(int writer, long lease)
    {
        for (int turn = 0; ; turn++)
        {
            string first = $"/traffic/{writer}/{turn % KeysOfWriter}";
            string second = $"/traffic/{writer}/pair";
            string value = turn.ToString(CultureInfo.InvariantCulture);
            string text = (turn % 4) switch
            {
                0 => Of(
                    await client.PutAsync(
                        new PutRequest { Key = ByteString.CopyFromUtf8(first), Value = ByteString.CopyFromUtf8(value), Lease = lease }, Patience.Long),
                    (first, value)),
                1 => Of(await client.DeleteAsync(new DeleteRangeRequest { Key = ByteString.CopyFromUtf8(first) }, Patience.Long), (first, null)),
                _ => Of(
                    await client.TxnAsync(new TxnRequest { Success = { Put(first, value), Put(second, value) } }, Patience.Long),
                    (first, value), (second, value)),
            };
            if (text.Length > 0)
            {
                // The source is fenced, so the write had no effect.
                Assert.Contains("corrupt cluster", text, StringComparison.Ordinal);
                return;
            }
        }

        string Of<T>(Answer<T> answer, params (string Key, string? Value)[] changes)
            where T : class
        {
            if (answer.IsOk)
            {
                foreach ((string key, string? value) in changes)
                {
                    _acknowledged[writer][key] = value;
                }

                Count++;
            }

            return answer.Text;
        }
    }

    private static RequestOp Put(string key, string value) => new() { RequestPut = new PutRequest { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFromUtf8(value) } };
}
