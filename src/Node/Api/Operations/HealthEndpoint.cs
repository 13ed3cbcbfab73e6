using System.Text;
using Microsoft.Extensions.Primitives;
using WebEtcd.Node.Api.Gateway;
using WebEtcd.Node.Services.Members;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Node.Api.Operations;

/// <summary>Serves <c>/health</c>, with the same JSON as etcd.</summary>
internal sealed class HealthEndpoint(INodeHealth node, OperationsOptions options, HealthCounts counts)
{
    public async Task InvokeAsync(HttpContext http)
    {
        if (!await PlainText.RequireGetAsync(http))
        {
            return;
        }

        bool isSerializable = http.Request.Query["serializable"] is { Count: > 0 } flag && flag[0] == "true";
        string? reason = AlarmReason(http)
            ?? (isSerializable || await node.WaitForLeaderAsync(CancellationToken.None) ? null : "RAFT NO LEADER");
        if (reason is null)
        {
            Func<CancellationToken, ValueTask> read = isSerializable ? node.SerializableReadAsync : node.LinearizableReadAsync;
            string? failure = await HealthReport.TryAsync(read, options.CheckTimeout, http.RequestAborted);
            reason = failure is null ? null : "RANGE ERROR:" + failure;
        }

        (reason is null ? counts.Successes : counts.Failures).Add();
        string body = CreateBody(reason);
        await (reason is null ? PlainText.WriteAsync(http, StatusCodes.Status200OK, body) : PlainText.WriteErrorAsync(http, StatusCodes.Status503ServiceUnavailable, body));
    }

    private string? AlarmReason(HttpContext http)
    {
        StringValues excluded = http.Request.Query["exclude"];
        AlarmMember? activeAlarm = node.Alarms.FirstOrDefault(alarm => !excluded.Contains(Name(alarm.Alarm)));
        return activeAlarm is null ? null : "ALARM " + Name(activeAlarm.Alarm);
    }

    private static string Name(AlarmType type) => type switch
    {
        AlarmType.Nospace => "NOSPACE",
        AlarmType.Corrupt => "CORRUPT",
        _ => "UNKNOWN",
    };

    private static string CreateBody(string? reason)
    {
        using var output = JsonOutput.Rent();
        output.WriteRaw(reason is null ? "{\"health\":\"true\",\"reason\":"u8 : "{\"health\":\"false\",\"reason\":"u8);
        output.WriteText(reason ?? "");
        output.WriteByte((byte)'}');
        return Encoding.UTF8.GetString(output.Written);
    }
}

/// <param name="Name">Name of the check, for example <c>serializable_read</c> for <c>/readyz/serializable_read</c>.</param>
/// <param name="RunAsync">Runs the check, and throws if it fails.</param>
internal sealed record HealthCheck(string Name, Func<CancellationToken, ValueTask> RunAsync)
{
    /// <summary>False for a check that etcd lacks, so that the report of a healthy member equals etcd's.</summary>
    public bool IsListedWhenOk { get; init; } = true;
}

/// <summary>Runs checks and writes a line for each.</summary>
/// <param name="Text">A line for each check: <c>[+]name ok</c> or <c>[-]name failed: reason</c>.</param>
internal sealed record HealthReport(bool IsHealthy, string Text)
{
    public static async ValueTask<HealthReport> RunAsync(IEnumerable<HealthCheck> checks, TimeSpan timeout, CancellationToken aborted)
    {
        bool healthy = true;
        System.Text.StringBuilder text = new();
        foreach (HealthCheck check in checks)
        {
            string? failure = await TryAsync(check.RunAsync, timeout, aborted);
            healthy &= failure is null;
            if (failure is not null || check.IsListedWhenOk)
            {
                text.Append(failure is null ? $"[+]{check.Name} ok\n" : $"[-]{check.Name} failed: {failure}\n");
            }
        }

        return new HealthReport(healthy, text.ToString());
    }

    /// <summary>Runs one check. Returns the reason if it fails; null if it succeeds.</summary>
    public static async ValueTask<string?> TryAsync(Func<CancellationToken, ValueTask> check, TimeSpan timeout, CancellationToken aborted)
    {
        using var timeLimit = CancellationTokenSource.CreateLinkedTokenSource(aborted);
        timeLimit.CancelAfter(timeout);
        try
        {
            await check(timeLimit.Token);
            return null;
        }
        catch (OperationCanceledException) when (!aborted.IsCancellationRequested)
        {
            return "context deadline exceeded";
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            return e.Message;
        }
    }
}

/// <summary>Counts requests for <c>/health</c> by result.</summary>
internal sealed class HealthCounts
{
    public Counter Successes { get; } = new();

    public Counter Failures { get; } = new();
}
