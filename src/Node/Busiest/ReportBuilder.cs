using System.Runtime.InteropServices;
using System.Text;
using Google.Protobuf;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Busiest;

/// <summary>Adds up the counted changes of a period by key, folder, client, and Kubernetes kind and namespace.</summary>
internal sealed class ReportBuilder
{
    private const byte Slash = (byte)'/';

    private readonly BusiestQuery _query;
    private readonly List<KeyRow> _rows;

    private ReportBuilder(BusiestQuery query, List<KeyRow> rows)
    {
        _query = query;
        _rows = rows;
    }

    /// <param name="kubernetesRoot">The folder of Kubernetes objects; null without such objects.</param>
    /// <param name="mayRead">Whether the caller may read a key; if the second argument is true, all keys with this prefix.</param>
    public static BusiestReport Build(CountedPeriod period, BusiestQuery query, string? kubernetesRoot, Func<ByteString, bool, bool> mayRead)
    {
        Dictionary<TallyKey, TallyCounts> pairs = [];
        foreach ((TallyKey key, TallyCounts counts) in period.Slices.SelectMany(static slice => slice))
        {
            if (key.Key.Span.StartsWith(query.Prefix.Span) && query.Origin.Fits(key.Writer.Client))
            {
                ref TallyCounts sum = ref CollectionsMarshal.GetValueRefOrAddDefault(pairs, key, out _);
                sum = new TallyCounts(sum.Counted.Plus(counts.Counted), sum.Estimated.Plus(counts.Estimated));
            }
        }

        List<KeyRow> rows =
        [
            .. pairs.GroupBy(static pair => UnsafeByteOperations.UnsafeWrap(pair.Key.Key))
                .Select(group => new KeyRow(group.Key, [.. group], kubernetesRoot))
                .Where(row => mayRead(row.Key, row.IsCut) && (query.Namespace is null || row.Object?.Namespace == query.Namespace)),
        ];
        return new ReportBuilder(query, rows).Build(period);
    }

    private static WriteLoad Round(Amounts amounts) =>
        new((long)Math.Round(amounts.Writes), (long)Math.Round(amounts.Bytes), (long)Math.Round(amounts.Growth));

    private static WriteLoad Sum(IEnumerable<Amounts> amounts) =>
        Round(amounts.Aggregate(default(Amounts), static (sum, next) => sum.Plus(next)));

    private static WriteLoad Sum(IEnumerable<KeyRow> rows) =>
        Sum(rows.SelectMany(static row => row.Pairs).Select(static pair => pair.Value.Estimated));

    /// <summary>The longest folder that contains all keys.</summary>
    private static byte[] CommonFolder(List<KeyRow> rows)
    {
        ByteString first = rows[0].Key;
        return KeyFolder.Containing(first.Span[..rows.Min(row => row.Key.Span.CommonPrefixLength(first.Span))]);
    }

    private static List<BusyFolder> FoldersBelow(int prefixLength, List<KeyRow> rows)
    {
        while (true)
        {
            List<List<KeyRow>> folders =
            [
                .. rows.Where(row => row.FolderBelow(prefixLength) is not null)
                    .GroupBy(row => row.FolderBelow(prefixLength))
                    .Select(static folder => folder.ToList()),
            ];
            int depth = folders.Count == 1 ? CommonFolder(folders[0]).Length : 0;
            if (depth == 0 || folders[0].Exists(row => row.FolderBelow(depth) is null))
            {
                return folders.ConvertAll(static folder => new BusyFolder(CommonFolder(folder), Sum(folder)));
            }

            // A single folder says little, so its folders take its place.
            prefixLength = depth;
            rows = folders[0];
        }
    }

    private static BusyKey KeyOf(KeyRow row)
    {
        WriteLoad load = Sum(row.Pairs.Select(static pair => pair.Value.Counted));
        ChangeOrigin client = row.Pairs.MaxBy(static pair => pair.Value.Counted.Writes).Key.Writer.Client;
        int clientCount = row.Pairs.Length == 1 ? 1 : row.Pairs.DistinctBy(static pair => pair.Key.Writer.Client).Count();
        return new BusyKey(row.Key.Memory, row.IsCut, load, client, clientCount);
    }

    private BusiestReport Build(CountedPeriod period)
    {
        bool isEstimated = period.Slices.Any(static slice => slice.Any(static pair => pair.Value.Counted != pair.Value.Estimated));
        IEnumerable<BusyClient> clients = _rows.SelectMany(static row => row.Pairs)
            .GroupBy(static pair => pair.Key.Writer.Client, static pair => pair.Value.Estimated)
            .Select(static client => new BusyClient(client.Key, Sum(client)));
        IEnumerable<BusyKind> kinds = _rows.Where(static row => row.Object is not null)
            .GroupBy(static row => (row.Object!.Kind, row.Object.Folder))
            .Select(static kind => new BusyKind(kind.Key.Kind, Encoding.UTF8.GetBytes(kind.Key.Folder), Sum(kind)));
        IEnumerable<BusyNamespace> namespaces = _rows.Where(static row => row.Object?.Namespace is not null)
            .GroupBy(static row => row.Object!.Namespace!, StringComparer.Ordinal)
            .Select(static objects => new BusyNamespace(objects.Key, Sum(objects)));
        return new BusiestReport(period.Duration, isEstimated, Sum(_rows))
        {
            Keys = Busiest(_rows.Select(KeyOf), static key => key.Load),
            Folders = Busiest(FoldersBelow(_query.Prefix.Length, _rows), static folder => folder.Load),
            Clients = Busiest(clients, static client => client.Load),
            Kinds = Busiest(kinds, static kind => kind.Load),
            Namespaces = Busiest(namespaces, static objects => objects.Load),
        };
    }

    private List<T> Busiest<T>(IEnumerable<T> rows, Func<T, WriteLoad> loadOf) =>
        [.. rows.OrderByDescending(row => loadOf(row).By(_query.Order)).ThenByDescending(row => loadOf(row).Bytes).Take(_query.Limit)];

    /// <summary>A key with the counts of each of its clients.</summary>
    private sealed class KeyRow(ByteString key, KeyValuePair<TallyKey, TallyCounts>[] pairs, string? kubernetesRoot)
    {
        public ByteString Key { get; } = UnsafeByteOperations.UnsafeWrap(key.Memory[..Math.Min(key.Length, BusyKey.MaxKeyBytes)]);

        public bool IsCut { get; } = key.Length > BusyKey.MaxKeyBytes;

        public KubernetesKey? Object { get; } = kubernetesRoot is null ? null : KubernetesKey.Parse(key.Span, kubernetesRoot);

        public KeyValuePair<TallyKey, TallyCounts>[] Pairs => pairs;

        /// <summary>The first folder of the key after a prefix; null without such a folder. A slash at the start of a key ends no folder.</summary>
        public ByteString? FolderBelow(int prefixLength)
        {
            int start = Math.Min(Key.Length, Math.Max(1, prefixLength));
            int slash = Key.Span[start..].IndexOf(Slash);
            return slash < 0 ? null : UnsafeByteOperations.UnsafeWrap(Key.Memory[..(start + slash + 1)]);
        }
    }
}
