using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Client;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Histories;

namespace WebEtcd.SystemTests.Loads;

/// <summary>A client that sends one request after the other, and moves to the next member after each failure. It repeats no request: every value is new.</summary>
internal sealed class TrafficClient(int number, ServerCluster cluster, HistoryRecorder recorder, TrafficOptions options, Random random)
{
    /// <summary>The pause after a failure, so that a member that rejects requests at once does not get thousands of them a second.</summary>
    private static readonly TimeSpan RestAfterFailure = TimeSpan.FromMilliseconds(20);

    private readonly Dictionary<string, long> _seen = [];
    private int _moves;
    private int _values;

    /// <summary>Sends requests until it is stopped, and waits for the last one.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            IReadOnlyList<ClusterMember> members = cluster.Members;
            StoreOperation operation = await recorder.RunAsync(number, members[(number + _moves) % members.Count], NextRequest(), options.Timeout);
            Learn(operation.Response);
            TimeSpan rest = operation.Outcome == Outcome.Ok ? options.Rest : RestAfterFailure;
            _moves += operation.Outcome == Outcome.Ok || options.StaysAtMember ? 0 : 1;
            if (rest > TimeSpan.Zero)
            {
                await Task.Delay(rest, CancellationToken.None);
            }
        }
    }

    private IMessage NextRequest()
    {
        (int Share, Func<IMessage> Make)[] kinds =
        [
            (options.Puts, () => Requests.Put(Key(), Value(), random.Next(2) == 0)),
            (options.Gets, () => Requests.Get(Key())),
            (options.Lists, () => Requests.List(TrafficOptions.Prefix)),
            (options.SerializableLists, () => Requests.List(TrafficOptions.Prefix, true)),
            (options.Deletes, () => Requests.Delete(Key())),
            (options.Swaps, Swap),
            (options.PutAlls, PutAll),
        ];
        int choice = random.Next(kinds.Sum(kind => kind.Share));
        return kinds.First(kind => (choice -= kind.Share) < 0).Make();
    }

    private TxnRequest Swap()
    {
        string key = Key();
        return Requests.Swap(key, _seen.GetValueOrDefault(key), Value());
    }

    private TxnRequest PutAll()
    {
        int first = random.Next(options.Keys);
        int second = (first + 1 + random.Next(options.Keys - 1)) % options.Keys;
        return Requests.PutAll(TrafficOptions.Prefix, (KeyOf(first), Value()), (KeyOf(second), Value()));
    }

    private string Key() => KeyOf(random.Next(options.Keys));

    private static string KeyOf(int key) => $"{TrafficOptions.Prefix}{key}";

    private string Value() => $"value {_values++} of client {number}";

    private void Learn(IMessage? response)
    {
        RangeResponse? read = response as RangeResponse ?? (response as TxnResponse)?.Responses[^1].ResponseRange;
        foreach (KeyValue? kv in read?.Kvs ?? [])
        {
            _seen[kv.Key.ToStringUtf8()] = kv.ModRevision;
        }
    }
}

/// <summary>The requests of the clients. The numbers of each kind are shares.</summary>
internal sealed record TrafficOptions
{
    public const string Prefix = "k/";

    /// <summary>Number of clients, each with one request at a time.</summary>
    public int Clients { get; init; } = 8;

    /// <summary>Further clients at each member, which make only linearizable reads and never move.</summary>
    public int ReadersPerMember { get; init; }

    /// <summary>Whether a client stays at its member after a failure.</summary>
    public bool StaysAtMember { get; init; }

    /// <summary>Number of different keys.</summary>
    public int Keys { get; init; } = 10;

    /// <summary>The time limit of a request, after which the client moves to another member.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The pause of a client between two requests.</summary>
    public TimeSpan Rest { get; init; } = TimeSpan.FromMilliseconds(2);

    public int Puts { get; init; } = 6;

    public int Gets { get; init; } = 4;

    public int Lists { get; init; } = 2;

    public int SerializableLists { get; init; } = 2;

    public int Deletes { get; init; } = 2;

    /// <summary>Transactions that write a key if it has not changed since it was read.</summary>
    public int Swaps { get; init; } = 3;

    /// <summary>Transactions that write two keys and read all.</summary>
    public int PutAlls { get; init; } = 2;

    /// <summary>The options of the <see cref="ReadersPerMember"/>.</summary>
    public TrafficOptions ForReaders() => this with { StaysAtMember = true, Puts = 0, SerializableLists = 0, Deletes = 0, Swaps = 0, PutAlls = 0 };

    /// <summary>Clients that mostly write.</summary>
    public static TrafficOptions Writers(int clients) => new() { Clients = clients, Puts = 30, Rest = TimeSpan.Zero };
}
