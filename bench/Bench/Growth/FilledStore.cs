using Google.Protobuf;
using WebEtcd.Bench.Compare;
using WebEtcd.Bench.Scenarios;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Bench.Growth;

/// <summary>A store whose keys are in folders of a thousand, ten of which share a parent folder.</summary>
/// <param name="IsSorted">Whether the keys were written in the order of their names, or in random order.</param>
internal sealed record FilledStore(int Keys, bool IsSorted)
{
    public const string Root = "data/";

    private const int PutsPerTxn = 100;
    private const int ValueBytes = 256;

    public string Order => IsSorted ? "sorted" : "random";

    public static string FolderOf(int number) => FormattableString.Invariant($"{Root}{number / 10_000:d3}/{number / 1000 % 10}/");

    public static string KeyOf(int number) => FormattableString.Invariant($"{FolderOf(number)}key-{number:d8}");

    /// <summary>Makes a data directory with these keys.</summary>
    /// <param name="keptIn">A directory in which filled stores are kept for later runs; null to fill the store each time.</param>
    public async Task CreateAsync(ServerCommand command, string dataDirectory, string? keptIn)
    {
        if (keptIn is null)
        {
            await FillAsync(command, dataDirectory);
            return;
        }
        string kept = Path.GetFullPath(Path.Combine(keptIn, $"{Order}-{Keys}"));
        if (!Directory.Exists(kept))
        {
            // An interrupted run must not leave a store with too few keys under the final name.
            using var unfinished = new ScratchDirectory(keptIn);
            await FillAsync(command, unfinished.Data);
            Directory.Move(unfinished.Data, kept);
        }
        Copy(new DirectoryInfo(kept), dataDirectory);
    }

    private static void Copy(DirectoryInfo source, string target)
    {
        Directory.CreateDirectory(target);
        foreach (FileInfo file in source.EnumerateFiles())
        {
            file.CopyTo(Path.Combine(target, file.Name));
        }
        foreach (DirectoryInfo folder in source.EnumerateDirectories())
        {
            Copy(folder, Path.Combine(target, folder.Name));
        }
    }

    private async Task FillAsync(ServerCommand command, string dataDirectory)
    {
        int[] numbers = [.. Enumerable.Range(0, Keys)];
        if (!IsSorted)
        {
            new Random(1).Shuffle(numbers);
        }
        var value = ByteString.CopyFromUtf8(new string('v', ValueBytes));
        using ServerProcess server = await ServerProcess.StartAsync(command, dataDirectory);
        using (GrpcCaller caller = await GrpcCaller.ConnectAsync(server.Endpoint))
        {
            foreach (int[] chunk in numbers.Chunk(PutsPerTxn))
            {
                IEnumerable<PutRequest> puts = chunk.Select(number => new PutRequest { Key = ByteString.CopyFromUtf8(KeyOf(number)), Value = value });
                var txn = new TxnRequest { Success = { puts.Select(put => new RequestOp { RequestPut = put }) } };
                await caller.CallAsync("/etcdserverpb.KV/Txn", txn.ToByteArray(), static _ => { });
            }
        }
        await server.StopAsync();
    }
}
