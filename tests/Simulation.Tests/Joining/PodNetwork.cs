using System.Net;
using Google.Protobuf;
using WebEtcd.Node.Joining;
using WebEtcd.Peers;
using WebEtcd.Peers.Protocol;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos.Join;
using WebEtcd.Simulation.Tests.World;

namespace WebEtcd.Simulation.Tests.Joining;

/// <summary>DNS and the calls by address of one process. DNS omits addresses while there are faults.</summary>
internal sealed class PodNetwork(JoinWorld world, IProcess process, Pod pod, int size) : IJoinNetwork, IMemberProbe
{
    private static readonly PeerHello s_hello = PeerDialer.CreateHello(default, 0, ChannelKind.Call, "");

    private readonly Scheduler _scheduler = world.Scheduler;

    public Task<IReadOnlyList<IPAddress>> ResolveAsync(Uri url, CancellationToken cancellation)
    {
        if (IPAddress.TryParse(url.Host, out IPAddress? address))
        {
            return Task.FromResult<IReadOnlyList<IPAddress>>([address]);
        }

        Pod[] named = [.. world.Pods.Where(other => other.Exists && (url.Host == Pod.ServiceName || url.Host == other.HostName))];
        Pod[] shown = world.IsCalm ? named : [.. named.Where(_ => !_scheduler.Chance(world.Scenario.DnsLossPercent))];

        // With more pods than the size, an answer with exactly that many cannot be told from a separate, intended cluster.
        bool isMisleading = named.Length > size && shown.Append(pod).Distinct().Count() <= size;
        return Task.FromResult<IReadOnlyList<IPAddress>>([.. (isMisleading ? named : shown).Select(AddressOf)]);
    }

    public Task<JoinStanding> AskAsync(Uri url, IPAddress address, JoinStanding own, CancellationToken cancellation)
    {
        world.Checks.OnAsked(pod.Volume, own.MemberId);
        pod.Volume.KnowsRemoval = own.Kind == JoinStanding.Types.Kind.Removed;
        ulong host = world.Addresses.HostOf(address.ToString());
        if (!world.Network.IsCut(pod.Host.Id, host) && world.Members.GetValueOrDefault(host)?.Process is not null)
        {
            return CallAsync(host, own, cancellation);
        }

        if (world.IsCalm || _scheduler.Chance(70))
        {
            return Task.FromException<JoinStanding>(new EtcdException(StatusCode.Unavailable, "connection refused"));
        }

        // The packets are dropped, so the caller waits for its timeout.
        var dropped = new TaskCompletionSource<JoinStanding>();
        cancellation.Register(() => dropped.SetCanceled(cancellation));
        return dropped.Task;
    }

    public async Task<IReadOnlyList<MemberAnswer>> AskAsync(Uri url, CancellationToken cancellation)
    {
        IReadOnlyList<IPAddress> addresses = await ResolveAsync(url, cancellation);
        MemberAnswer?[] answers = await Task.WhenAll(addresses.Select(address => ListMembersAsync(world.Addresses.HostOf(address.ToString()), cancellation)));
        return [.. answers.OfType<MemberAnswer>()];
    }

    private async Task<MemberAnswer?> ListMembersAsync(ulong host, CancellationToken cancellation)
    {
        try
        {
            return MemberProbe.Decode(await world.Network.Calls.CallAsync(process, host, s_hello, PeerMethod.Members, default, cancellation));
        }
        catch (Exception error) when (error is EtcdException or OperationCanceledException)
        {
            return null;
        }
    }

    private async Task<JoinStanding> CallAsync(ulong host, JoinStanding own, CancellationToken cancellation) =>
        JoinNetwork.Parse(await world.Network.Calls.CallAsync(process, host, s_hello, PeerMethod.Join, own.ToByteArray(), cancellation));

    private IPAddress AddressOf(Pod other) => IPAddress.Parse(world.Addresses.AddressOf(other.Host.Id));
}
