using System.Globalization;
using System.Net;
using Microsoft.Extensions.Primitives;
using Microsoft.Win32.SafeHandles;
using WebEtcd.Cli.Playground;
using WebEtcd.Node.Joining;
using WebEtcd.Peers;
using WebEtcd.Peers.Protocol;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Membership;
using WebEtcd.Storage.Checkpoints;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Node.Playground;

/// <summary>
/// Routes by which the playground reads the state of a node, cuts or slows its links, slows or damages its disk, and asks for a snapshot.
/// They require a loopback connection and the token, and exist only in nodes that the playground has started.
/// </summary>
internal static class PlaygroundEndpoints
{
    /// <summary>Small, so that one lesson fills and deletes segments.</summary>
    public const long WalSegmentBytes = 1 << 20;

    public static IServiceCollection AddPlayground(this IServiceCollection services, PlaygroundAccess access)
    {
        services.AddSingleton(access);
        services.AddSingleton(new SlowDisk(new PhysicalDisk()));
        services.AddSingleton(new LinkDelays());
        services.AddSingleton(p => new PlaygroundSwitches(
            p.GetRequiredService<IPeerTransport>(),
            p.GetRequiredService<EtcdStateMachine>().Membership,
            p.GetRequiredService<SlowDisk>(),
            p.GetRequiredService<LinkDelays>()));
        if (access.Control is { } control)
        {
            services.AddSingleton<IPlaygroundService>(new PlaygroundService(control, access));
        }

        return services;
    }

    /// <summary>Does nothing if the playground has not started this node.</summary>
    public static void MapPlayground(this IEndpointRouteBuilder app)
    {
        if (app.ServiceProvider.GetService<PlaygroundAccess>() is not { } access)
        {
            return;
        }

        app.MapPost(PlaygroundAccess.CutsPath, http => AnswerAsync(http, access, switches => switches.SetCuts(NamesIn(http, "inbound"), NamesIn(http, "outbound")))).ExcludeFromDescription();
        app.MapPost(PlaygroundAccess.DelaysPath, http => AnswerAsync(http, access, switches =>
        {
            switches.SetRoundTrips(http.Request.Query.ToDictionary(link => link.Key, link => RoundTripOf(link.Key, link.Value)));
            return null;
        })).ExcludeFromDescription();
        app.MapPost(PlaygroundAccess.SlowPath, http => AnswerAsync(http, access, switches =>
        {
            int delay = int.TryParse(http.Request.Query["ms"], CultureInfo.InvariantCulture, out int ms) ? ms : throw new BadHttpRequestException("ms is not a number of milliseconds");
            switches.SetDiskDelay(TimeSpan.FromMilliseconds(Math.Max(0, delay)));
            return null;
        })).ExcludeFromDescription();
        app.MapPost(PlaygroundAccess.SnapshotPath, http => AnswerAsync(http, access, _ =>
        {
            http.RequestServices.GetRequiredService<NodeStorage>().RequestCheckpoint();
            return null;
        })).ExcludeFromDescription();
        app.MapGet(PlaygroundAccess.ReportPath, http => ReportAsync(http, access)).ExcludeFromDescription();
        app.MapPost(PlaygroundAccess.DamagePath, http => DamageAsync(http, access)).ExcludeFromDescription();
    }

    /// <summary>Flips a bit in the file of the log, and begins the pass that would otherwise find it within a day.</summary>
    private static async Task DamageAsync(HttpContext http, PlaygroundAccess access)
    {
        if (!IsAllowed(http, access))
        {
            http.Response.StatusCode = StatusCodes.Status403Forbidden;
            return;
        }

        NodeStorage storage = http.RequestServices.GetRequiredService<NodeStorage>();
        try
        {
            (string path, long offset) = storage.FindSettledLogByte() ?? throw new IOException(PlaygroundAccess.ShortLog);
            FlipBit(path, offset);
            storage.Verifier.RequestPassSince(http.RequestServices.GetRequiredService<MonotonicClock>().Time.GetTimestamp());
            http.Response.StatusCode = StatusCodes.Status204NoContent;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            http.Response.StatusCode = StatusCodes.Status409Conflict;
            await http.Response.WriteAsync(error.Message);
        }
    }

    private static void FlipBit(string path, long offset)
    {
        using SafeFileHandle file = File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete);
        Span<byte> one = [0];
        RandomAccess.Read(file, one, offset);
        one[0] ^= 1;
        RandomAccess.Write(file, one, offset);
    }

    private static Task ReportAsync(HttpContext http, PlaygroundAccess access)
    {
        if (!IsAllowed(http, access))
        {
            http.Response.StatusCode = StatusCodes.Status403Forbidden;
            return Task.CompletedTask;
        }

        ClusterView view = http.RequestServices.GetRequiredService<IClusterObserver>().Current;
        NodeReport report = new(
            view.FindServing(),
            view.Members.Where(member => member.Name.Length > 0).DistinctBy(member => member.Name).ToDictionary(member => member.Name, member => member.MemberId),
            http.RequestServices.GetRequiredService<EtcdStateMachine>().Membership.RemovedIds,
            view.Tenures,
            http.RequestServices.GetRequiredService<MembershipKeeper>().Repairs.Cases
                .DistinctBy(known => known.MemberId)
                .ToDictionary(known => known.MemberId, known => known.Reason is { IsProgress: false } obstacle ? obstacle.Cause : ""),
            http.Request.Query.ContainsKey("events") ? [.. view.RecentEvents.Where(item => item.MemberId == view.ServingMemberId)] : []);
        return http.Response.WriteAsJsonAsync(report, PlaygroundJson.Default.NodeReport);
    }

    /// <param name="change">Returns the name of a member that does not exist; null for success.</param>
    private static async Task AnswerAsync(HttpContext http, PlaygroundAccess access, Func<PlaygroundSwitches, string?> change)
    {
        if (!IsAllowed(http, access))
        {
            http.Response.StatusCode = StatusCodes.Status403Forbidden;
        }
        else if (change(http.RequestServices.GetRequiredService<PlaygroundSwitches>()) is { } unknown)
        {
            http.Response.StatusCode = StatusCodes.Status404NotFound;
            await http.Response.WriteAsync($"there is no member {unknown}");
        }
        else
        {
            http.Response.StatusCode = StatusCodes.Status204NoContent;
        }
    }

    private static TimeSpan RoundTripOf(string member, StringValues text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int ms) && ms <= Experiment.MaxRoundTripMs
            ? TimeSpan.FromMilliseconds(ms)
            : throw new BadHttpRequestException($"the round trip to {member} is not a number of 0 to {Experiment.MaxRoundTripMs} milliseconds");

    private static string[] NamesIn(HttpContext http, string parameter) => http.Request.Query[parameter].ToString().Split(',', StringSplitOptions.RemoveEmptyEntries);

    private static bool IsAllowed(HttpContext http, PlaygroundAccess access) =>
        http.Connection.RemoteIpAddress is { } address && IPAddress.IsLoopback(address) && access.Allows(http.Request.Headers[PlaygroundAccess.TokenHeader]);
}

internal static class ParentProcess
{
    /// <summary>Calls the action when the playground has ended, even by a crash, and also while this node waits to join. The end closes the standard input.</summary>
    public static void OnEnd(Action action) => new Thread(() =>
    {
        Console.In.ReadToEnd();
        action();
    })
    { IsBackground = true, Name = "playground" }.Start();
}

/// <summary>Cuts or slows the links of this node, and slows its disk.</summary>
internal sealed class PlaygroundSwitches(IPeerTransport transport, MembershipStore membership, SlowDisk disk, LinkDelays delays)
{
    public static readonly TimeSpan MaxDelay = TimeSpan.FromMilliseconds(Experiment.MaxMilliseconds);

    /// <summary>Drops messages from the members in <paramref name="inbound"/> and to the members in <paramref name="outbound"/>, and restores all other links.</summary>
    /// <returns>Null for success. If no member has one of the names, returns that name and changes nothing.</returns>
    public string? SetCuts(IReadOnlyCollection<string> inbound, IReadOnlyCollection<string> outbound)
    {
        MemberRecord[] members = [.. membership.Members];
        if (inbound.Concat(outbound).FirstOrDefault(name => !members.Any(member => member.Name == name)) is { } unknown)
        {
            return unknown;
        }

        foreach (PeerLinkView link in transport.Links)
        {
            string name = members.FirstOrDefault(member => member.Id == link.MemberId)?.Name ?? "";
            transport.SetBlocked(link.MemberId, inbound.Contains(name), outbound.Contains(name));
        }

        return null;
    }

    /// <summary>
    /// Delays what the named members send by half of their round trip, and ends all other delays. The other end of each link adds the other half.
    /// Names are looked up at each read, so a link stays slow when its member is replaced and gets a new ID.
    /// </summary>
    public void SetRoundTrips(IReadOnlyDictionary<string, TimeSpan> roundTrips) =>
        delays.Set(id => roundTrips.Count > 0 && membership.Find(id) is { } member ? roundTrips.GetValueOrDefault(member.Name) / 2 : TimeSpan.Zero);

    /// <summary>Delays each sync of the disk.</summary>
    public void SetDiskDelay(TimeSpan delay) => disk.SyncDelay = delay < MaxDelay ? delay : MaxDelay;
}
