using System.Net;
using Google.Protobuf;
using WebEtcd.Peers;
using WebEtcd.Peers.Links;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Join;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine.Membership;
using WebEtcd.Storage;

namespace WebEtcd.Node.Joining;

/// <summary>Calls <see cref="PeerMethod.Members"/>, which members of all releases answer, with and without --join.</summary>
internal interface IMemberProbe
{
    /// <summary>Returns the answers at the addresses of a URL. An address that is silent until the cancellation gives none.</summary>
    Task<IReadOnlyList<MemberAnswer>> AskAsync(Uri url, CancellationToken cancellation);

    /// <summary>Returns the answer at one address; null if no member answers there.</summary>
    Task<MemberAnswer?> AskAsync(Uri url, IPAddress address, CancellationToken cancellation) => Task.FromResult<MemberAnswer?>(null);
}

internal sealed class MemberProbe(PeerClient client) : IMemberProbe
{
    private const int MaxAddresses = 64;

    /// <summary>The answer to the call: etcd's member list, followed by further fields.</summary>
    public static ReadOnlyMemory<byte> Encode(
        MemberListResponse list, ulong directoryId, IEnumerable<ulong> forcedIds, IEnumerable<PeerLinkView>? links = null)
    {
        var extras = new MemberListExtras { DirectoryId = directoryId, ForcedIds = { forcedIds } };
        foreach ((ulong memberId, Uri url, IPAddress address) in (links ?? []).Select(link => link.Location).OfType<PeerLocation>())
        {
            extras.Reached.Add(new ReachedMember { MemberId = memberId, Url = UrlText.Of(url), Address = address.ToString() });
        }

        return (byte[])[.. list.ToByteArray(), .. extras.ToByteArray()];
    }

    /// <exception cref="InvalidProtocolBufferException">The bytes are no answer.</exception>
    public static MemberAnswer Decode(ReadOnlyMemory<byte> bytes)
    {
        MemberListResponse list = MemberListResponse.Parser.ParseFrom(bytes.Span);
        MemberListExtras extras = MemberListExtras.Parser.ParseFrom(bytes.Span);
        MemberRecord[] members = [.. list.Members.Select(member => new MemberRecord(member.ID, member.Name, [.. member.PeerURLs], [], member.IsLearner))];
        var identity = new NodeIdentity(list.Header?.ClusterId ?? 0, list.Header?.MemberId ?? 0);
        PeerLocation[] locations = [.. extras.Reached.Select(LocationOf).OfType<PeerLocation>()];
        return new MemberAnswer(identity, members) { DirectoryId = extras.DirectoryId, ForcedIds = extras.ForcedIds, Locations = locations };
    }

    public async Task<IReadOnlyList<MemberAnswer>> AskAsync(Uri url, CancellationToken cancellation)
    {
        try
        {
            IReadOnlyList<IPAddress> addresses = await new JoinNetwork(client).ResolveAsync(url, cancellation);
            MemberAnswer?[] answers = await Task.WhenAll(addresses.Distinct().Take(MaxAddresses).Select(address => AskAsync(url, address, cancellation)));
            return [.. answers.OfType<MemberAnswer>()];
        }
        catch (Exception error) when (error is EtcdException or OperationCanceledException)
        {
            return [];
        }
    }

    public async Task<MemberAnswer?> AskAsync(Uri url, IPAddress address, CancellationToken cancellation)
    {
        try
        {
            return Decode(await client.CallAddressAsync(url, address, PeerMethod.Members, ReadOnlyMemory<byte>.Empty, cancellation));
        }
        catch (Exception error) when (error is EtcdException or IOException or OperationCanceledException)
        {
            return null;
        }
    }

    private static PeerLocation? LocationOf(ReachedMember row) =>
        JoinRows.UrlsOf([row.Url]) is [Uri url] && IPAddress.TryParse(row.Address, out IPAddress? address) ? new(row.MemberId, url, address) : null;
}
