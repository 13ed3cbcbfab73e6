using System.Reflection;
using WebEtcd.Node.Observation.History;
using WebEtcd.Shared.Observation;
using WebEtcd.Storage.History;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Node.Tests.Observation.History;

public sealed class SampleHistoryTests
{
    private static readonly DateTimeOffset Start = new(2026, 3, 1, 12, 0, 0, TimeSpan.Zero);

    private readonly SimulatedDisk _disk = new();

    public SampleHistoryTests() => _disk.CreateDirectory("/data/member");

    [Fact]
    public void Every_value_of_a_sample_is_stored_in_its_field()
    {
        double[] numbers = [.. Enumerable.Range(1, SampleFields.Count).Select(i => i * 1.5)];
        MemberSample sample = SampleFields.Make(Start, numbers);
        PropertyInfo[] properties = [.. typeof(MemberSample).GetProperties().Where(property => property.GetValue(sample) is double)];
        Assert.Equal(SampleFields.Count, properties.Length);
        Assert.Equal(numbers, properties.Select(property => (double)property.GetValue(sample)!).Order());
        Assert.Equal(numbers, SampleFields.Read(sample));
        double[] worst = [.. numbers.Select((number, i) => i % 2 == 0 ? number : number * 2)];
        HistoryRecord written = new SampleRecord(7, [new SampleRow(1, numbers, worst), new SampleRow(ulong.MaxValue, new double[SampleFields.Count], worst)]).Write();
        var read = SampleRecord.Read(written.AtMs, written.Data.Span);
        Assert.Equal([1, ulong.MaxValue], read.Rows.Select(row => row.MemberId));
        Assert.Equal(numbers, read.Rows[0].Average);
        Assert.Equal(worst, read.Rows[0].Worst);
        Assert.Equal(new double[SampleFields.Count], read.Rows[1].Average);
    }

    [Fact]
    public void A_record_of_an_earlier_release_counts_all_transactions_as_writes()
    {
        double[] numbers = [1, 2, 40, .. new double[26]];
        HistoryRecord written = new SampleRecord(7, [new SampleRow(1, numbers, numbers)]).Write();
        MemberSample sample = SampleFields.Make(Start, SampleRecord.Read(written.AtMs, written.Data.Span).Rows[0].Average);
        Assert.Equal((41, 2), (sample.WritesPerSecond(), sample.ReadsPerSecond()));
    }

    [Fact]
    public void Aggregation_keeps_the_average_and_the_maximum()
    {
        SampleHistory history = Open();

        // One second in more than an hour has a peak.
        Live(history, 1, 4000, second => second == 1234 ? 3601 : 1);
        KeptSamples fine = history.Read(Start, Start.AddSeconds(3600), TimeSpan.FromSeconds(10));
        KeptSamples thinned = history.Read(Start, Start.AddSeconds(3600), TimeSpan.FromMinutes(5));
        KeptSamples hours = history.Read(Start, Start.AddSeconds(3600), TimeSpan.FromHours(1));
        Assert.Equal(360, fine.Members[1].Count);
        Assert.Equal(12, thinned.Members[1].Count);
        KeptSample peak = Assert.Single(fine.Members[1], sample => sample.Worst.Connections > 1);
        Assert.Equal((Start.AddSeconds(1240), 361, 3601), (peak.Average.At, peak.Average.Connections, peak.Worst.Connections));
        peak = Assert.Single(thinned.Members[1], sample => sample.Worst.Connections > 1);
        Assert.Equal((Start.AddSeconds(1500), 13, 3601), (peak.Average.At, peak.Average.Connections, peak.Worst.Connections));
        KeptSample hour = Assert.Single(hours.Members[1]);
        Assert.Equal((Start.AddHours(1), 2, 3601), (hour.Average.At, hour.Average.Connections, hour.Worst.Connections));
    }

    [Fact]
    public void A_killed_process_leaves_a_gap_but_loses_no_maximum()
    {
        SampleHistory killed = Open();
        Live(killed, 1, 150, second => second == 100 ? 500 : 1);
        SampleHistory next = Open();
        Assert.Equal(Start.AddSeconds(140), next.Resume());
        Live(next, 450, 1000, _ => 1);
        KeptSamples thinned = next.Read(Start, Start.AddSeconds(900), TimeSpan.FromMinutes(5));
        Assert.Equal([500, 1, 1], thinned.Members[1].Select(sample => sample.Worst.Connections));
        KeptSamples fine = next.Read(Start, Start.AddSeconds(900), TimeSpan.FromSeconds(10));
        Assert.DoesNotContain(fine.Members[1], sample => sample.Average.At > Start.AddSeconds(140) && sample.Average.At < Start.AddSeconds(450));
    }

    [Fact]
    public void Samples_that_are_not_aggregated_yet_are_included()
    {
        SampleHistory history = Open();
        Live(history, 1, 100, _ => 7);
        Assert.Equal(7, Assert.Single(history.Read(Start, Start.AddSeconds(100), TimeSpan.FromHours(1)).Members[1]).Average.Connections);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void Aggregated_samples_replace_deleted_ones()
    {
        const int Bound = 1 << 20;
        SampleHistory history = Open(Bound);
        const int Days = 4;
        for (int at = 0; at < Days * 86_400; at += 10)
        {
            history.Add(Members(at % 97), Start.AddSeconds(at));
            history.Flush();
        }

        Assert.True(_disk.Files().Sum(file => _disk.Contents(file).Length) <= Bound);
        KeptSamples past = history.Read(Start, Start.AddHours(1), TimeSpan.FromSeconds(20));
        Assert.Equal(SampleHistory.ThinnedStep, past.Step);
        Assert.Equal(13, past.Members[1].Count);
        KeptSamples present = history.Read(Start.AddDays(Days).AddHours(-1), Start.AddDays(Days), TimeSpan.FromSeconds(20));
        Assert.Equal(TimeSpan.FromSeconds(20), present.Step);
    }

    [Fact]
    public void Waiting_samples_are_written_when_the_disk_has_space_again()
    {
        SampleHistory history = Open();
        Live(history, 1, 60, _ => 1);
        _disk.Capacity = 1;
        Assert.ThrowsAny<IOException>(() => Live(history, 60, 120, _ => 1));
        Live(history, 61, 120, _ => 1, isWritten: false);
        _disk.Capacity = 1L << 30;
        history.Flush(isLast: true);
        Assert.Equal(12, history.Read(Start, Start.AddSeconds(120), TimeSpan.FromSeconds(10)).Members[1].Count);
    }

    [Fact]
    public void Samples_of_a_clock_that_was_ahead_do_not_make_later_ones_coarse()
    {
        const int Year = 365 * 24 * 3600;
        SampleHistory history = Open();
        Live(history, Year, Year + 30, _ => 1);
        Live(history, 1, 700, _ => 1);
        KeptSamples read = history.Read(Start.AddSeconds(401), Start.AddSeconds(600), TimeSpan.FromSeconds(10));
        Assert.Equal(20, read.Members[1].Count);
    }

    private static void Live(SampleHistory history, int from, int until, Func<int, double> connections, bool isWritten = true)
    {
        for (int second = from; second < until; second++)
        {
            history.Add(Members(connections(second)), Start.AddSeconds(second));
            if (isWritten)
            {
                history.Flush();
            }
        }
    }

    private static ClusterView Members(double connections) => new(1, 1,
    [
        new() { MemberId = 1, Reachable = true, ObservedAt = Start, Traffic = new TrafficView { ClientConnections = (int)connections, ResidentBytes = 100_000_000 } },
        new() { MemberId = 2, Reachable = false, ObservedAt = Start },
    ], [], []);

    private SampleHistory Open(long maxBytes = 64 << 20) => new(new HistoryStore(_disk, "/data/member/store-history", maxBytes, (_, _) => { }));
}
