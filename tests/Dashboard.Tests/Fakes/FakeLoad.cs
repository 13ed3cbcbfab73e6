using System.Text;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Tests.Fakes;

/// <summary>Returns the report that a test has set, and keeps limits in a list.</summary>
public sealed class FakeLoad : IBusiestService, ILimitService
{
    public static readonly ChangeOrigin Ann = new(0, ChangeSource.Rest, "ann", "10.0.0.7", "curl/8.5.0");

    public BusiestReport Report { get; set; } = new(TimeSpan.FromMinutes(1), IsEstimated: false, WriteLoad.None);

    public BusiestQuery? LastQuery { get; private set; }

    public List<LimitStatus> Limits { get; } = [];

    /// <summary>The error of the next changes of limits; null for none.</summary>
    public EtcdError? Refusal { get; set; }

    /// <summary>Sets a report in which one client has written each of these keys 3,862 times.</summary>
    public void SetKeys(params string[] keys)
    {
        WriteLoad each = new(3862, 1 << 20, 0);
        WriteLoad total = new(each.Writes * keys.Length, each.Bytes * keys.Length, 0);
        Report = new BusiestReport(TimeSpan.FromMinutes(1), IsEstimated: false, total)
        {
            Keys = [.. keys.Select(key => new BusyKey(Encoding.UTF8.GetBytes(key), IsCut: false, each, Ann, ClientCount: 1))],
            Folders = [new BusyFolder("/config/"u8.ToArray(), total)],
            Clients = [new BusyClient(Ann, total)],
        };
    }

    public void AddExamples()
    {
        SetKeys("/config/app/database", "/config/app/greeting");
        Limits.Add(new LimitStatus(new FolderLimit("/config/"u8.ToArray(), 1 << 20, 50, ReportsOnly: true), 900 << 10, 12) { DelayedRequests = 3 });
    }

    public ValueTask<BusiestReport> ReadAsync(BusiestQuery query, CallContext context)
    {
        LastQuery = query;
        return ValueTask.FromResult(query.Prefix.IsEmpty ? Report : new BusiestReport(Report.Duration, IsEstimated: false, WriteLoad.None));
    }

    public ValueTask<IReadOnlyList<LimitStatus>> ListAsync(CallContext context) => ValueTask.FromResult<IReadOnlyList<LimitStatus>>([.. Limits]);

    public async ValueTask<LimitStatus> SetAsync(FolderLimit limit, CallContext context)
    {
        await RemoveAsync(limit.Folder, context);
        Limits.Add(new LimitStatus(limit, 0, 0));
        return Limits[^1];
    }

    public ValueTask RemoveAsync(ReadOnlyMemory<byte> folder, CallContext context)
    {
        if (Refusal is { } refusal)
        {
            throw new EtcdException(refusal);
        }

        Limits.RemoveAll(status => status.Limit.Folder.Span.SequenceEqual(folder.Span));
        return ValueTask.CompletedTask;
    }
}
