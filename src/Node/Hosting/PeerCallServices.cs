using Google.Protobuf;
using WebEtcd.Node.Consensus;
using WebEtcd.Node.Joining;
using WebEtcd.Node.Observation.Peers;
using WebEtcd.Node.Security;
using WebEtcd.Node.Services;
using WebEtcd.Node.Services.Credentials;
using WebEtcd.Node.Services.Leases;
using WebEtcd.Node.Services.Members;
using WebEtcd.Node.Services.Ranges;
using WebEtcd.Node.Services.Tracing;
using WebEtcd.Node.Services.Watches;
using WebEtcd.Peers;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Tokens;
using WebEtcd.StateMachine;

namespace WebEtcd.Node.Hosting;

/// <summary>Registers the handlers for calls from other members. The node gets them when it starts.</summary>
internal static class PeerCallServices
{
    /// <summary>Registers the calls that every node answers. Features that a flag turns on add theirs with <see cref="AddPeerCall"/>.</summary>
    public static IServiceCollection AddPeerCalls(this IServiceCollection services) => services
        .AddPeerCall<IServiceProvider>(PeerMethod.Members, ListMembers)
        .AddPeerCall<ClusterService>(PeerMethod.MemberPromote, static cluster => cluster.AnswerPromoteAsync)
        .AddPeerCall<MemberUpdater>(PeerMethod.MemberUpdate, static updater => updater.AnswerAsync)
        .AddPeerCall<NodeRuntime>(PeerMethod.RemovalHandover, DecideRemovalHandover)
        .AddPeerCall<LeaseService>(PeerMethod.LeaseKeepAlive, static leases => leases.AnswerKeepAliveAsync)
        .AddPeerCall<LeaseService>(PeerMethod.LeaseTimeToLive, static leases => leases.AnswerTimeToLiveAsync)
        .AddPeerCall<EtcdStateMachine>(PeerMethod.ListLeases, static state => Answering(request => LeaseListing.Answer(state.Leases, request)))
        .AddPeerCall<StateReader>(PeerMethod.HashKv, Hash)
        .AddPeerCall<SimpleTokens>(PeerMethod.FindToken, static tokens => Answering(FindTokenRequest.Parser, tokens.Answer))
        .AddPeerCall<SimpleTokens>(PeerMethod.ListTokens, static tokens => Answering(ListTokensRequest.Parser, tokens.List))
        .AddPeerCall<TokenUses>(PeerMethod.TokenUses, static uses => (_, _) => uses.AnswerAsync())
        .AddPeerCall<SignOutService>(PeerMethod.SignOuts, static signOuts => Answering(SignOutsRequest.Parser, signOuts.Answer))
        .AddPeerCall<PageTickets>(PeerMethod.OfferPageTicket, static tickets => Answering(OfferPageTicketRequest.Parser, tickets.Answer))
        .AddPeerCall<PageTickets>(PeerMethod.TakePageTicket, static tickets => Answering(TakePageTicketRequest.Parser, tickets.Answer))
        .AddPeerCall<ObservationServer>(PeerMethod.Observe, static observation => Answering(observation.Answer))
        .AddPeerCall<LogServer>(PeerMethod.ReadLog, static log => log.AnswerAsync)
        .AddPeerCall<IServiceProvider>(PeerMethod.SlowRequests, ListSlowRequests)
        .AddPeerCall<TraceRecorder>(PeerMethod.Trace, static recorder => (request, _) => recorder.AnswerAsync(request))
        .AddPeerCall<WatcherFinder>(PeerMethod.FindWatchers, static finder => finder.AnswerAsync);

    public static IServiceCollection AddPeerCall<TService>(
        this IServiceCollection services, PeerMethod method, Func<TService, PeerCallHandler> handlerOf)
        where TService : notnull => services.AddSingleton(p => new PeerCall(method, handlerOf(p.GetRequiredService<TService>())));

    public static PeerCallHandler Hash(StateReader reader) => async (request, cancellation) =>
        (await reader.HashKeptAsync(HashKVRequest.Parser.ParseFrom(request.Span).Revision, cancellation)).ToByteArray();

    public static PeerCallHandler DecideRemovalHandover(NodeRuntime node) => Answering(_ => node.Consensus.Removal.Answer());

    private static PeerCallHandler ListMembers(IServiceProvider services)
    {
        ClusterService cluster = services.GetRequiredService<ClusterService>();
        PeerParts peers = services.GetRequiredService<NodeRuntime>().Peers;
        return Answering(_ => MemberProbe.Encode(cluster.List(), peers.DataDirectories.Own.Id, peers.Inbox.ForcedIds, peers.Transport.Links));
    }

    private static PeerCallHandler ListSlowRequests(IServiceProvider services)
    {
        SlowRequestRecorder recorder = services.GetRequiredService<SlowRequestRecorder>();
        WriteTrace trace = services.GetRequiredService<WriteTrace>();
        return Answering(request => SlowRequestCalls.Answer(request, recorder, trace));
    }

    private static PeerCallHandler Answering(Func<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>> answer) =>
        (request, _) => Task.FromResult(answer(request));

    private static PeerCallHandler Answering<TRequest>(MessageParser<TRequest> parser, Func<TRequest, IMessage> answer)
        where TRequest : IMessage<TRequest> => Answering(request => answer(parser.ParseFrom(request.Span)).ToByteArray());
}
