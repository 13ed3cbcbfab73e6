using System.Text;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using WebEtcd.Testing;
using static WebEtcd.StateMachine.Tests.TestMachine;

namespace WebEtcd.StateMachine.Tests.Mvcc;

/// <summary>Compares the reads that skip parts of the key index with a plain scan of all writes, in an index of three levels.</summary>
public sealed class ShortcutScanTests
{
    private const int KeyCount = 9000;

    private static readonly ChangeKind[] Kinds = [ChangeKind.Created, ChangeKind.Updated, ChangeKind.Deleted];

    private readonly TestMachine _machine = new();
    private readonly SortedDictionary<string, List<Change>> _histories = new(StringComparer.Ordinal);
    private long _compacted;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(SeedRange.First, 2)];

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [MemberData(nameof(Seeds))]
    public void Changes_and_pages_equal_a_plain_scan(int seed)
    {
        var random = new Random(seed);
        int[] numbers = [.. Enumerable.Range(0, KeyCount)];
        if (seed % 2 == 0)
        {
            random.Shuffle(numbers);
        }

        foreach (int[] chunk in numbers.Chunk(random.Next(1, 120)))
        {
            Write(chunk);
        }

        for (int step = 0; step < 40; step++)
        {
            WriteAtRandom(random);
            TestMachine reader = step % 10 == 9 ? Restore(random) : _machine;
            for (int i = 0; i < 3; i++)
            {
                CheckChanges(reader, random);
                CheckPages(reader, random);
            }
        }
    }

    private static string KeyOf(int number) => $"k{number:d4}";

    private static string Text(ReadOnlyMemory<byte> key) => Encoding.UTF8.GetString(key.Span);

    private static int RandomLimit(Random random) => random.Next(2) == 0 ? random.Next(1, 6) : random.Next(1, 300);

    private void WriteAtRandom(Random random)
    {
        int first = random.Next(KeyCount);
        switch (random.Next(7))
        {
            case 0:
                Delete(first, first + random.Next(1, 900));
                break;
            case 1:
                Write(Enumerable.Range(first, random.Next(1, 120)));
                break;
            case 2:
                Write(Enumerable.Range(0, 100).Select(_ => random.Next(KeyCount)).Distinct());
                break;
            case 3 when _machine.Revision > _compacted + 1:
                _compacted = random.NextInt64(_compacted + 1, _machine.Revision + 1);
                _machine.Compact(_compacted);
                if (random.Next(3) > 0)
                {
                    _machine.CompactPhysically();
                }

                break;
            default:
                for (int i = random.Next(1, 80); i > 0; i--)
                {
                    Write([random.Next(2) == 0 ? first : random.Next(KeyCount)]);
                }

                break;
        }
    }

    /// <summary>Builds the index anew from the records: by a restart, or as a snapshot for a running member.</summary>
    private TestMachine Restore(Random random)
    {
        if (random.Next(2) == 0)
        {
            _machine.Restart();
            return _machine;
        }

        var follower = new TestMachine();
        follower.Put(KeyOf(0));
        follower.Store.ReplaceBy(_machine.Store);
        follower.Machine.Restore(_machine.Machine.SerializeTables(), _machine.Machine.AppliedIndex, 0);
        return follower;
    }

    private void Write(IEnumerable<int> numbers)
    {
        string[] keys = [.. numbers.Select(KeyOf)];
        _machine.Txn(Ops([.. keys.Select(key => Op(PutOf(key)))]));
        Record(keys, isDelete: false);
    }

    private void Delete(int first, int end)
    {
        string[] keys = [.. KeysAt(_machine.Revision, KeyOf(first), KeyOf(end))];
        _machine.Delete(KeyOf(first), KeyOf(end));
        Record(keys, isDelete: true);
    }

    private void Record(string[] keys, bool isDelete)
    {
        for (int i = 0; i < keys.Length; i++)
        {
            _histories.TryAdd(keys[i], []);
            List<Change> history = _histories[keys[i]];
            ChangeKind kind = isDelete ? ChangeKind.Deleted
                : history is [.., { Kind: not ChangeKind.Deleted }] ? ChangeKind.Updated
                : ChangeKind.Created;
            history.Add(new Change(keys[i], new ChangePlace(_machine.Revision, i), kind));
        }
    }

    private IEnumerable<string> KeysAt(long revision, string first, string end) => _histories
        .Where(key => string.CompareOrdinal(key.Key, first) >= 0 && string.CompareOrdinal(key.Key, end) < 0)
        .Where(key => key.Value.FindLast(change => change.Place.Revision <= revision) is { Kind: not ChangeKind.Deleted })
        .Select(key => key.Key);

    /// <summary>Of the changes up to a compaction, only the last one remains, unless it is an earlier deletion.</summary>
    private IEnumerable<Change> Kept(List<Change> history) => history
        .Skip(history.FindLastIndex(change => change.Place.Revision <= _compacted))
        .Where(change => change.Place.Revision >= _compacted || change.Kind != ChangeKind.Deleted);

    private void CheckChanges(TestMachine reader, Random random)
    {
        string prefix = KeyOf(random.Next(KeyCount))[..(random.Next(2) == 0 ? 0 : random.Next(1, 6))];
        string part = random.Next(5) == 0 ? "77" : "";
        var query = new ChangesQuery(Bytes(prefix).Memory, RandomLimit(random))
        {
            FromRevision = random.Next(3) == 0 ? _machine.Revision + 1 - random.Next(50) : 0,
            ToRevision = random.Next(4) == 0 ? random.NextInt64(_machine.Revision) : 0,
            Contains = Bytes(part).Memory,
            Kind = random.Next(4) == 0 ? Kinds[random.Next(Kinds.Length)] : null,
        };
        Change[] expected = [.. _histories
            .Where(key => key.Key.StartsWith(prefix, StringComparison.Ordinal) && key.Key.Contains(part, StringComparison.Ordinal))
            .SelectMany(key => Kept(key.Value))
            .Where(change => change.Place.Revision >= query.FromRevision && (query.Kind ?? change.Kind) == change.Kind)
            .Where(change => query.ToRevision == 0 || change.Place.Revision <= query.ToRevision)
            .OrderByDescending(change => change.Place)];
        for (int skipped = 0; skipped < 3 * query.Limit; skipped += query.Limit)
        {
            ChangeListPage page = reader.Machine.Browser.ListChanges(query);
            Assert.Equal(
                expected.Skip(skipped).Take(query.Limit),
                page.Changes.Select(change => new Change(Text(change.Key), change.Place, change.Kind)));
            Assert.Equal((_compacted, _machine.Revision), (page.CompactRevision, page.Revision));
            Assert.Equal(expected.Length > skipped + query.Limit ? page.Changes[^1].Place : null, page.Next);
            if (page.Next is null)
            {
                return;
            }

            query = query with { Before = page.Next };
        }
    }

    private void CheckPages(TestMachine reader, Random random)
    {
        int number = random.Next(KeyCount);
        (string first, string end) = (KeyOf(number), KeyOf(Math.Min(KeyCount, number + random.Next(1, 2000))));
        long revision = random.NextInt64(Math.Max(1, _compacted), _machine.Revision + 1);
        string[] expected = [.. KeysAt(revision, first, end)];
        foreach (int limit in new[] { RandomLimit(random), expected.Length - 1, expected.Length }.Where(limit => limit > 0))
        {
            RangeRequest request = RangeOf(first, end, range => (range.Revision, range.Limit) = (revision, limit));
            RangeResponse counted = reader.Machine.Range(request);
            RangeResponse uncounted = reader.Machine.Range(new RangeRequest(request) { MayOmitCount = true });
            Assert.Equal(expected.Take(limit), counted.Kvs.Select(kv => kv.Key.ToStringUtf8()));
            Assert.Equal((expected.Length, expected.Length > limit), (counted.Count, counted.More));
            Assert.Equal(counted.Kvs, uncounted.Kvs);
            Assert.Equal(counted.More, uncounted.More);
        }
    }

    private sealed record Change(string Key, ChangePlace Place, ChangeKind Kind);
}
