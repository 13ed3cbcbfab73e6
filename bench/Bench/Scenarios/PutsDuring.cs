using System.Diagnostics;
using WebEtcd.Bench.Cli;
using WebEtcd.Bench.Loads;
using WebEtcd.Bench.Measuring;
using WebEtcd.Bench.Operations;

namespace WebEtcd.Bench.Scenarios;

/// <summary>Runs puts at a fixed rate, and starts a disturbance, such as a compaction, at the moment from which the puts are measured.</summary>
internal static class PutsDuring
{
    private static readonly TimeSpan ResponseGracePeriod = TimeSpan.FromSeconds(30);

    /// <summary>Runs the puts. A latency is measured from the time at which the put was due.</summary>
    /// <param name="puts">The load. Each client has its own connection.</param>
    /// <param name="disturbance">The disturbance, which starts after the warm-up.</param>
    public static Task<Tally> RunAsync(LoadOptions puts, Func<Task> disturbance) => RunAsync(puts, disturbance, endsWithDisturbance: false);

    /// <summary>Runs the puts for as long as the disturbance lasts. Puts that are due by its end are still sent.</summary>
    public static Task<Tally> RunUntilEndAsync(LoadOptions puts, Func<Task> disturbance)
        => RunAsync(puts with { Seconds = LoadOptions.MaximumSeconds }, disturbance, endsWithDisturbance: true);

    private static async Task<Tally> RunAsync(LoadOptions puts, Func<Task> disturbance, bool endsWithDisturbance)
    {
        var mix = OperationMix.Of(new PutOperation(new KeySpace(puts.KeySize, puts.ValueSize, puts.Keys, false)));
        var lanes = new List<GrpcLane>();
        try
        {
            for (int client = 0; client < puts.Clients; client++)
            {
                lanes.Add(await GrpcLane.ConnectAsync(puts.Server, mix, 1, client));
            }
            var schedule = LoadSchedule.FromNow(puts.WarmupSeconds, puts.Seconds, puts.RatePerSecond, puts.Clients);
            for (int client = 0; client < lanes.Count; client++)
            {
                // The start times of the clients are spread, so that few puts are due at the same time. Every due put is sent, however late, so a server that
                // stalls until the end cannot reduce the number of puts.
                long start = schedule.Start + (schedule.IntervalTicks * client / lanes.Count);
                long dueRequests = (schedule.End - start + schedule.IntervalTicks - 1) / schedule.IntervalTicks;
                lanes[client].Begin(schedule with { Start = start, End = long.MaxValue }, dueRequests);
            }
            await SendDueRequestsAsync(lanes, schedule, disturbance, endsWithDisturbance);
            var total = new Tally();
            lanes.ForEach(lane => total.Add(lane.Tally));
            return total;
        }
        finally
        {
            lanes.ForEach(lane => lane.Dispose());
        }
    }

    private static async Task SendDueRequestsAsync(List<GrpcLane> lanes, LoadSchedule schedule, Func<Task> disturbance, bool endsWithDisturbance)
    {
        Task? runningDisturbance = null;
        var finished = Task.WhenAll(lanes.Select(lane => lane.Finished));
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(1));
        while (!finished.IsCompleted && await timer.WaitForNextTickAsync())
        {
            if (runningDisturbance is null && Stopwatch.GetTimestamp() >= schedule.RecordFrom)
            {
                runningDisturbance = Task.Run(disturbance);
            }
            if (endsWithDisturbance && runningDisturbance is { IsCompleted: true } && Stopwatch.GetTimestamp() < schedule.End)
            {
                schedule = schedule with { End = Stopwatch.GetTimestamp() };
                lanes.ForEach(lane => lane.DropRequestsDueAfter(schedule.End));
            }
            if (Stopwatch.GetElapsedTime(schedule.End) > ResponseGracePeriod)
            {
                lanes.ForEach(lane => lane.Abandon($"no answer within {ResponseGracePeriod.TotalSeconds} s after the end"));
            }
            lanes.ForEach(lane => lane.SendDueRequests());
        }
        await (runningDisturbance ?? throw new IOException("the puts ended before the warm-up was over"));
    }
}
