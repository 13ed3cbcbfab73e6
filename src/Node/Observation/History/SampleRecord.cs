using WebEtcd.Shared.Observation;
using WebEtcd.Storage.History;

namespace WebEtcd.Node.Observation.History;

/// <summary>
/// The samples of all reachable members in a period. In a file, each member has its id (u64), its averages and its maxima. Averages and maxima are each written
/// as a bit mask (varint) and the values (f32) that differ from their default. <see cref="SampleFields.Defaults"/> has the defaults of averages,
/// and the default of a maximum is the average. An idle member takes about 80 bytes.
/// </summary>
/// <param name="AtMs">End of the period, in milliseconds since 1970.</param>
internal sealed record SampleRecord(long AtMs, IReadOnlyList<SampleRow> Rows)
{
    /// <summary>Maximum number of values that a later version may write.</summary>
    private const int MaxFields = 63;

    /// <exception cref="EndOfStreamException">The record is damaged.</exception>
    public static SampleRecord Read(long atMs, ReadOnlySpan<byte> data)
    {
        using MemoryStream stream = new(data.ToArray());
        using BinaryReader input = new(stream);
        List<SampleRow> rows = [];
        while (stream.Position < stream.Length)
        {
            ulong member = input.ReadUInt64();
            double[] average = ReadNumbers(input, SampleFields.Defaults);
            rows.Add(new SampleRow(member, average, ReadNumbers(input, average)));
        }

        return new SampleRecord(atMs, rows);
    }

    public HistoryRecord Write()
    {
        using MemoryStream stream = new();
        using BinaryWriter output = new(stream);
        foreach (SampleRow row in Rows)
        {
            output.Write(row.MemberId);
            WriteNumbers(output, row.Average, SampleFields.Defaults);
            WriteNumbers(output, row.Worst, row.Average);
        }

        output.Flush();
        return new HistoryRecord(AtMs, stream.ToArray());
    }

    private static void WriteNumbers(BinaryWriter output, double[] numbers, double[] defaults)
    {
        long presentMask = 0;
        for (int i = 0; i < numbers.Length; i++)
        {
            // Unlike the operator, Equals finds NaN equal to itself.
            presentMask |= DefaultAt(defaults, i).Equals((float)numbers[i]) ? 0 : 1L << i;
        }

        output.Write7BitEncodedInt64(presentMask);
        for (int i = 0; i < numbers.Length; i++)
        {
            if ((presentMask & (1L << i)) != 0)
            {
                output.Write((float)numbers[i]);
            }
        }
    }

    private static double[] ReadNumbers(BinaryReader input, double[] defaults)
    {
        long presentMask = input.Read7BitEncodedInt64();
        double[] numbers = new double[SampleFields.Count];
        for (int i = 0; i < MaxFields; i++)
        {
            float number = (presentMask & (1L << i)) != 0 ? input.ReadSingle() : DefaultAt(defaults, i);
            if (i < numbers.Length)
            {
                numbers[i] = number;
            }
        }

        return numbers;
    }

    private static float DefaultAt(double[] defaults, int i) => i < defaults.Length ? (float)defaults[i] : 0;
}

/// <summary>The values of one member in a period, in the order of <see cref="SampleFields"/>.</summary>
/// <param name="Worst">The maximum of each value.</param>
internal readonly record struct SampleRow(ulong MemberId, double[] Average, double[] Worst)
{
    /// <summary>The share of this row in an average of several. It is not stored.</summary>
    public double Weight { get; init; } = 1;

    /// <inheritdoc cref="MemberSample.Latencies"/>
    public SampleLatencies? Latencies { get; init; }

    public static SampleRow Of(ulong memberId, in MemberSample sample)
    {
        double[] numbers = SampleFields.Read(sample);
        return new SampleRow(memberId, numbers, numbers) { Weight = sample.Weight(), Latencies = sample.Latencies };
    }
}

/// <summary>The values of a sample in the order of the files. Add new values at the end. In older files, these are unknown.</summary>
internal static class SampleFields
{
    public const int Count = 31;

    public const int ProposalsFailed = 14;
    public const int LeaderChanges = 15;
    public const int NewFailures = 24;
    public const int Elections = 25;

    /// <summary>Number of the values that every release has written.</summary>
    private const int FirstCount = 24;

    /// <summary>The averages that a file leaves out.</summary>
    public static readonly double[] Defaults = [.. Enumerable.Range(0, Count).Select(field => field < FirstCount ? 0 : double.NaN)];

    /// <summary>Whether the values of consecutive periods are added, and not averaged.</summary>
    public static bool IsSummed(int field) => field is NewFailures or Elections;

    public static double[] Read(in MemberSample sample) =>
    [
        sample.PutsPerSecond, sample.RangesPerSecond, sample.TxnsPerSecond, sample.WatchEventsPerSecond,
        sample.PutP50Ms, sample.PutP99Ms, sample.RangeP50Ms, sample.RangeP99Ms, sample.TxnP50Ms, sample.TxnP99Ms, sample.SyncP50Ms, sample.SyncP99Ms, sample.ApplyP99Ms,
        sample.ProposalsPending, sample.ProposalsFailed, sample.LeaderChanges,
        sample.SizeBytes, sample.SizeInUseBytes, sample.LogBytes, sample.Leases, sample.Watchers, sample.Connections,
        sample.CpuPercent, sample.ResidentBytes,
        sample.NewFailures, sample.Elections, sample.WalBytesPerSecond, sample.EntriesSinceSnapshot, sample.SnapshotMs,
        sample.WriteTxnsPerSecond ?? double.NaN, sample.ReadTxnsPerSecond ?? double.NaN,
    ];

    public static MemberSample Make(DateTimeOffset at, ReadOnlySpan<double> numbers) => new()
    {
        At = at,
        IsKnown = true,
        PutsPerSecond = numbers[0],
        RangesPerSecond = numbers[1],
        TxnsPerSecond = numbers[2],
        WatchEventsPerSecond = numbers[3],
        PutP50Ms = numbers[4],
        PutP99Ms = numbers[5],
        RangeP50Ms = numbers[6],
        RangeP99Ms = numbers[7],
        TxnP50Ms = numbers[8],
        TxnP99Ms = numbers[9],
        SyncP50Ms = numbers[10],
        SyncP99Ms = numbers[11],
        ApplyP99Ms = numbers[12],
        ProposalsPending = numbers[13],
        ProposalsFailed = numbers[ProposalsFailed],
        LeaderChanges = numbers[LeaderChanges],
        SizeBytes = numbers[16],
        SizeInUseBytes = numbers[17],
        LogBytes = numbers[18],
        Leases = numbers[19],
        Watchers = numbers[20],
        Connections = numbers[21],
        CpuPercent = numbers[22],
        ResidentBytes = numbers[23],
        NewFailures = numbers[NewFailures],
        Elections = numbers[Elections],
        WalBytesPerSecond = numbers[26],
        EntriesSinceSnapshot = numbers[27],
        SnapshotMs = numbers[28],
        WriteTxnsPerSecond = double.IsNaN(numbers[29]) ? null : numbers[29],
        ReadTxnsPerSecond = double.IsNaN(numbers[30]) ? null : numbers[30],
    };
}
