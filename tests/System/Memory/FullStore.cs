using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Client;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Memory;

/// <summary>Fills the memory that a limit has for keys.</summary>
internal static class FullStore
{
    private const int BytesPerKeyBesideName = 169;

    /// <summary>The number of keys that the manual allows: 420,000 with 256 MiB and names of 100 bytes.</summary>
    public static int KeysOf(int mebibytes, int nameBytes) => (int)((((mebibytes * 3L / 4) - 48) << 20) * 3 / 4 / (nameBytes + BytesPerKeyBesideName));

    /// <summary>Puts 95 % of the keys that the limit allows.</summary>
    public static async Task FillAsync(ClusterMember member, int mebibytes) =>
        Assert.Null(await PutAsync(member, 0, (int)(KeysOf(mebibytes, 100) * 0.95), nameBytes: 100));

    /// <summary>Puts the keys with the numbers from <paramref name="first"/> up to <paramref name="end"/>, in transactions.</summary>
    /// <returns>The refusal that has ended it early; null if all are stored.</returns>
    public static async Task<string?> PutAsync(ClusterMember member, int first, int end, int nameBytes)
    {
        string? refusal = null;
        IEnumerable<int[]> batches = Enumerable.Range(first, end - first).Chunk(Math.Min(125, 500_000 / nameBytes)).TakeWhile(_ => refusal is null);
        await Parallel.ForEachAsync(batches, new ParallelOptions { MaxDegreeOfParallelism = 4 }, async (numbers, _) =>
        {
            PutRequest[] puts = [.. numbers.Select(number => new PutRequest { Key = MemoryLoads.KeyOf($"full/{number:00000000}".PadRight(nameBytes, 'x')) })];

            // The compare lets a transaction be repeated after a timeout, without a second version of its keys.
            var request = new TxnRequest
            {
                Compare = { new Compare { Key = puts[0].Key, Target = Compare.Types.CompareTarget.Version, Version = 0 } },
                Success = { puts.Select(put => new RequestOp { RequestPut = put }) },
            };
            await Eventually.TrueAsync("the answer to a transaction", async () =>
            {
                Answer<TxnResponse> answer = await member.Client.TxnAsync(request, Eventually.Deadline);
                bool isFull = answer.Text == EtcdErrors.NoSpace.Message;
                if (isFull)
                {
                    refusal = answer.Text;
                }

                return answer.IsOk || isFull;
            });
        });
        return refusal;
    }
}
