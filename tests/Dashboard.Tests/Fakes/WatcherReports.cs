using WebEtcd.Shared.Protos.Watchers;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Tests.Fakes;

/// <summary>Reports about twelve watchers on three members: eleven of the program shop, and one of billing.</summary>
internal static class WatcherReports
{
    public const string BillingAddress = "10.0.0.9:40100";

    public static KeyWatchersReport CaughtUp(KeyWatchersQuery query) => Of(query, Reading(query, 1));

    /// <summary>The program billing does not read.</summary>
    public static KeyWatchersReport Stalled(KeyWatchersQuery query) =>
        Of(query, new WatcherCounts { Total = 1, NotReading = 1, Pending = query.Revision > 0 ? 1 : 0 });

    /// <summary>The watcher of billing is missing.</summary>
    public static KeyWatchersReport WithoutBilling(KeyWatchersQuery query) =>
        new(query.Revision, Reading(query, 11), []) { Programs = [Shop(query)], ByMember = ByMember(query, new WatcherCounts()) };

    public static KeyWatchersReport WithSilentMember(this KeyWatchersReport report) =>
        report with { UnknownMembers = [new UnknownMember(3, "infra2")] };

    private static KeyWatchersReport Of(KeyWatchersQuery query, WatcherCounts billing)
    {
        WatchingClient client = new(3, "infra2", 1, BillingAddress, "<b>billing</b>", billing);
        WatchingProgram program = new("billing/2.0 grpc-go/1.72.1", billing, [client]);
        return new KeyWatchersReport(query.Revision, Reading(query, 11).Plus(billing), [])
        {
            Programs = [program, Shop(query)],
            ByMember = ByMember(query, billing),
        };
    }

    private static Dictionary<ulong, WatcherCounts> ByMember(KeyWatchersQuery query, WatcherCounts billing) =>
        new() { [1] = Reading(query, 6), [2] = Reading(query, 5), [3] = billing };

    private static WatchingProgram Shop(KeyWatchersQuery query) => new(
        "shop/1.4 grpc-dotnet/2.71.0 (.NET 10.0.0; CLR 10.0.0; net8.0; linux; x64)",
        Reading(query, 11),
        [
            new WatchingClient(1, "infra0", 1, "10.0.0.4:50412", "shop", Reading(query, 6)),
            new WatchingClient(2, "infra1", 1, "[2001:db8:85a3:8d3:1319:8a2e:370:7348]:50413", "shop", Reading(query, 5)),
        ]);

    private static WatcherCounts Reading(KeyWatchersQuery query, int count) =>
        new() { Total = count, Sent = query.Revision > 0 ? count : 0 };
}
