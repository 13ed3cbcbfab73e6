using System.Globalization;
using System.Text;

namespace WebEtcd.Bench.Browse;

/// <summary>
/// Keys like those of a large Kubernetes cluster: one folder with very many children, and many namespaces with some hundred objects each.
/// </summary>
internal sealed class RegistryTree(int keys)
{
    private const int Namespaces = 400;
    private const int MaxLargeFolderKeys = 100_000;
    private static readonly string[] Kinds = ["pods", "secrets", "configmaps", "replicasets", "endpointslices", "services/specs", "serviceaccounts", "events"];

    public int LargeFolderKeys { get; } = Math.Min(MaxLargeFolderKeys, keys / 10);

    public int Count => keys;

    /// <summary>The folder with the most children.</summary>
    public static string LargeFolder => "/registry/leases/kube-node-lease/";

    public string Key(int number)
    {
        if (number < LargeFolderKeys)
        {
            return string.Create(CultureInfo.InvariantCulture, $"{LargeFolder}node-{number:d6}");
        }

        int objectNumber = number - LargeFolderKeys;
        return string.Create(CultureInfo.InvariantCulture, $"{NamespaceFolder(objectNumber)}app-{objectNumber / (Kinds.Length * Namespaces):d4}-{(uint)(objectNumber * 2654435761):x8}");
    }

    public static string NamespaceFolder(int number) =>
        string.Create(CultureInfo.InvariantCulture, $"/registry/{Kinds[number % Kinds.Length]}/team-{number / Kinds.Length % Namespaces:d3}/");
}

/// <summary>Writes the tree, 100 keys in each transaction.</summary>
internal static class TreeLoader
{
    private const int KeysPerTransaction = 100;
    private const int ParallelTransactions = 8;

    /// <exception cref="HttpRequestException">A transaction failed.</exception>
    public static async Task<TimeSpan> LoadAsync(HttpClient http, RegistryTree tree, int valueSize, CancellationToken stop)
    {
        var clock = System.Diagnostics.Stopwatch.StartNew();
        string value = Convert.ToBase64String(Encoding.UTF8.GetBytes("{\"kind\":\"Thing\",\"padding\":\"" + new string('x', Math.Max(0, valueSize - 28)) + "\"}"));
        IEnumerable<int> starts = Enumerable.Range(0, (tree.Count + KeysPerTransaction - 1) / KeysPerTransaction).Select(number => number * KeysPerTransaction);
        await Parallel.ForEachAsync(starts, new ParallelOptions { MaxDegreeOfParallelism = ParallelTransactions, CancellationToken = stop }, async (start, cancellation) =>
        {
            var puts = Enumerable.Range(start, Math.Min(KeysPerTransaction, tree.Count - start))
                .Select(number => new { request_put = new { key = Convert.ToBase64String(Encoding.UTF8.GetBytes(tree.Key(number))), value } });
            using HttpResponseMessage response = await http.PostAsJsonAsync("/v3/kv/txn", new { success = puts }, cancellation);
            response.EnsureSuccessStatusCode();
        });
        return clock.Elapsed;
    }
}
