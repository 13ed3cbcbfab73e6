using Microsoft.Extensions.DependencyInjection.Extensions;
using WebEtcd.Logic.Work;
using WebEtcd.Node.Api.Grpc;
using WebEtcd.Node.Api.Operations;
using WebEtcd.Node.Audit;
using WebEtcd.Node.Backups.Jobs;
using WebEtcd.Node.Busiest;
using WebEtcd.Node.ClientPort;
using WebEtcd.Node.Clients;
using WebEtcd.Node.Consensus;
using WebEtcd.Node.Damage;
using WebEtcd.Node.Fairness;
using WebEtcd.Node.Joining;
using WebEtcd.Node.Leadership;
using WebEtcd.Node.Leases;
using WebEtcd.Node.Limits;
using WebEtcd.Node.Logs;
using WebEtcd.Node.Memory;
using WebEtcd.Node.Metrics;
using WebEtcd.Node.Observation;
using WebEtcd.Node.Observation.History;
using WebEtcd.Node.Observation.Metrics;
using WebEtcd.Node.Observation.Peers;
using WebEtcd.Node.Options;
using WebEtcd.Node.Reports;
using WebEtcd.Node.Security;
using WebEtcd.Node.Services;
using WebEtcd.Node.Services.Browsing;
using WebEtcd.Node.Services.Credentials;
using WebEtcd.Node.Services.Inspection;
using WebEtcd.Node.Services.Keys;
using WebEtcd.Node.Services.Leases;
using WebEtcd.Node.Services.Locks;
using WebEtcd.Node.Services.Members;
using WebEtcd.Node.Services.Ranges;
using WebEtcd.Node.Services.Tracing;
using WebEtcd.Node.Services.Watches;
using WebEtcd.Node.Standby;
using WebEtcd.Node.Startup;
using WebEtcd.Node.Tls;
using WebEtcd.Peers;
using WebEtcd.Peers.Links;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Auth;
using WebEtcd.StateMachine.Membership;
using WebEtcd.StateMachine.Watch;
using WebEtcd.Storage;
using WebEtcd.Storage.Checkpoints;
using WebEtcd.Storage.History;

namespace WebEtcd.Node.Hosting;

/// <summary>Registers the node, the services that the APIs call, and the observers of the node in the container.</summary>
internal static partial class NodeServices
{
    /// <summary>Number of elections, and of other events, that a node keeps for the dashboard.</summary>
    private const int MaxEvents = 500;

    private const long Mebibyte = 1 << 20;

    private static readonly TimeSpan MaxOwnViewAge = TimeSpan.FromMilliseconds(100);

    /// <param name="directory">The data directory, if another thread is already opening it.</param>
    /// <param name="memory">The budget of the process; null to derive one from the options.</param>
    public static IServiceCollection AddNode(
        this IServiceCollection services, NodeOptions options, DataDirectoryOpening? directory = null, MemoryBudget? memory = null)
    {
        services.AddOptionGroups(options);
        services.AddSingleton(TimeProvider.System);
        services.AddSingleton(p => directory?.Time ?? new CoalescedTime(p.GetRequiredService<TimeProvider>()));
        services.AddSingleton<FailStop>();
        services.AddSingleton<PeerMeters>();
        services.AddSingleton(p => NodeTls.Open(options, p.GetRequiredService<TimeProvider>(), p.GetRequiredService<ILoggerFactory>(), p.GetService<CertificateRefusals>()));

        // The first hosted service stops last. The others stop only when it has ended their cancelled proposals.
        services.AddHostedService<ProposalSweeper>();
        services.AddHostedService<CertificateWatch>();
        services.AddSingleton<CertificateFindings>();
        services.AddSingleton<RefusalFindings>();
        services.AddSingleton<MissingMemberAdvice>();
        services.AddSingleton<ChangeTimeFindings>();
        services.AddSingleton<CatchUpFindings>();
        services.AddSingleton<IFindingSource>(p => new NodeFindings(
            p.GetRequiredService<AuthStore>(),
            [
                p.GetRequiredService<CatchUpFindings>(),
                p.GetRequiredService<CertificateFindings>(),
                p.GetRequiredService<TokenFindings>(),
                .. p.GetServices<AuthenticationGate>(),
                new FileLimitFindings(OpenFileLimit.Current),
                p.GetRequiredService<BackupJobs>(),
                p.GetRequiredService<DamageAdvice>(),
                p.GetRequiredService<DisplacementWatch>(),
                new LogEndFindings(p.GetRequiredService<NodeRuntime>().State.Storage.Recovered),
                p.GetRequiredService<MemberDirectories>(),
                p.GetRequiredService<RefusalFindings>(),
                p.GetRequiredService<DivergenceCheck>(),
                p.GetRequiredService<DivergenceReports>(),
                new ForceFlagFindings(p.GetRequiredService<MemberStart>().Restart),
                new PeerUrlFindings(
                    p.GetRequiredService<NodeOptions>(), p.GetRequiredService<NodeIdentity>(), p.GetRequiredService<EtcdStateMachine>().Membership),
                p.GetRequiredService<MemberStart>().CreateLoneFindings(p.GetRequiredService<EtcdStateMachine>().Membership),
                .. p.GetServices<JoinStatus>(),
                .. p.GetServices<FollowFindings>(),
                p.GetRequiredService<LoadFindings>(),
                p.GetRequiredService<LimitFindings>(),
                p.GetRequiredService<IndexMemory>(),
                p.GetRequiredService<MissingMemberAdvice>(),
                .. p.GetServices<ConnectionGuard>(),
                p.GetRequiredService<ChangeTimeFindings>(),
                .. p.GetServices<LogOutput>(),
                .. p.GetServices<AuditLog>(),
            ]));
        services.AddSingleton<IPeerStreamFactory>(p => p.GetRequiredService<NodeTls>().Peer is { } tls
            ? new TlsPeerStreams(tls, options.Member.ListenPeerUrls.Any(url => url.Scheme == Uri.UriSchemeHttps))
            : new PlainPeerStreams());

        // Parts that the threads of Raft, apply loop and transport use are created by hand in NodeRuntime. The container creates the services that call the
        // node.
        services.AddStart(options, directory, memory);

        // Parts of the node that services get on their own.
        services.AddPart(node => node.State.Machine);
        services.AddPart(node => node.State.Storage);
        services.AddPart(node => node.State.Storage.Revisions);
        services.AddPart(node => node.State.Compaction);
        services.AddPart(node => node.State.Capture);
        services.AddPart(node => node.Consensus.State);
        services.AddPart(node => node.Consensus.Log);
        services.AddPart(node => node.Consensus.Inbox);
        services.AddPart(node => node.Consensus.Tracker);
        services.AddPart(node => node.Consensus.Reads);
        services.AddPart(node => node.Consensus.Apply);
        services.AddPart(node => node.Consensus.Divergence);
        services.AddPart(node => node.Consensus.Updates);
        services.AddPart(node => new WriteTrace(node.Consensus.Times, node.Headers.MemberId));
        services.AddPart(node => node.Peers.Transport);
        services.AddPart(node => node.Peers.DataDirectories);
        services.AddPart(node => node.Peers.Snapshots);
        services.AddPart(node => node.Clock);
        services.AddPart(node => node.Headers);
        services.AddPart(node => node.Identity);
        services.AddPart(node => node.MemberNames);
        services.AddPart(node => node.Tokens);
        services.AddPart(node => node.Meters);
        services.AddPart(node => node.Memory);
        services.AddSingleton<Ledger>();
        services.AddSingleton<ClientMemory>();
        services.AddSingleton(p => p.GetRequiredService<ClientMemory>().Gate);
        services.AddPart(node => node.Events);
        services.AddPart(node => node.Events.Ring);
        services.AddPart<IEventSink>(node => node.Events);
        services.AddSecurity(options.Security).AddServices(options).AddObservation(options).AddBackground(options).AddLoad();
        if (options.Join.IsOn)
        {
            services.AddJoining();
        }

        if (options.Follow.IsOn)
        {
            services.AddFollowing(options).AddFollowAccess(options);
        }

        if (options.Security.RootPasswordFile is not null)
        {
            // After the node and its background jobs, since it waits for a quorum.
            services.AddHostedService<RootLogin>();
        }

        if (AuthenticationGate.IsNeeded(options))
        {
            services.AddSingleton<AuthenticationGate>();
            services.AddHostedService(p => p.GetRequiredService<AuthenticationGate>());
        }

        return options.Audit.Path is null ? services : services.AddAuditLog(options);
    }

    /// <summary>
    /// Lets a class take its group of options in its constructor. The two groups for TLS share a type, so they come with
    /// <see cref="NodeOptions"/>. <see cref="FollowServices"/> registers those of following, since a console has its own.
    /// </summary>
    private static void AddOptionGroups(this IServiceCollection services, NodeOptions options) => services
        .AddSingleton(options)
        .AddSingleton(options.Member)
        .AddSingleton(options.Cluster)
        .AddSingleton(options.Join)
        .AddSingleton(options.Raft)
        .AddSingleton(options.Storage)
        .AddSingleton(options.Limits)
        .AddSingleton(options.Compaction)
        .AddSingleton(options.Notifications)
        .AddSingleton(options.Backups)
        .AddSingleton(options.Watch)
        .AddSingleton(options.Log)
        .AddSingleton(options.Audit)
        .AddSingleton(options.Security)
        .AddSingleton(options.Metrics)
        .AddSingleton(options.Dashboard)
        .AddSingleton(options.Proxy);

    private static void AddPart<T>(this IServiceCollection services, Func<NodeRuntime, T> part)
        where T : class => services.AddSingleton(p => part(p.GetRequiredService<NodeRuntime>()));

    private static IServiceCollection AddSecurity(this IServiceCollection services, SecurityOptions options)
    {
        services.AddSingleton(p => p.GetRequiredService<EtcdStateMachine>().Auth);
        services.AddSingleton(p => new PageTickets(
            p.GetRequiredService<IPeerTransport>(),
            () => p.GetRequiredService<EtcdStateMachine>().Membership.OthersThan(p.GetRequiredService<NodeIdentity>().MemberId),
            p.GetRequiredService<TimeProvider>()));
        services.AddSingleton<IPageTicketService>(p => p.GetRequiredService<PageTickets>());
        services.AddHostedService(p => new TokenTransfer(
            p.GetRequiredService<SimpleTokens>(),
            p.GetRequiredService<IPeerTransport>(),
            p.GetRequiredService<EtcdStateMachine>().Membership,
            p.GetRequiredService<NodeIdentity>().MemberId,
            p.GetRequiredService<TimeProvider>()));
        services.AddSingleton<ITokenFormat>(p => options.AuthToken.SignMethod is null
            ? p.GetRequiredService<SimpleTokens>()
            : new JwtTokens(options.AuthToken, JwtKey.Load(options.AuthToken), p.GetRequiredService<TimeProvider>()));
        services.AddSingleton(p => new LocalSessions(p.GetRequiredService<ReadIndexCoordinator>().IsLeaderLost, p.GetRequiredService<TimeProvider>(), options));
        services.AddSingleton<Authorizer>();
        services.AddSingleton<ICallerService>(p => p.GetRequiredService<Authorizer>());
        services.AddSingleton(p => new PasswordChecker(options.BcryptCost, p.GetRequiredService<TimeProvider>()));
        services.AddSingleton<FailedLogins>();
        services.AddSingleton<IAuthService, AuthService>();
        services.AddSingleton<IAccessService, AccessService>();
        return services.AddCredentials();
    }

    private static IServiceCollection AddServices(this IServiceCollection services, NodeOptions options)
    {
        services.AddSingleton(p => new SlowRequestRecorder(
            p.GetRequiredService<WriteTrace>(),
            p.GetRequiredService<ReadIndexCoordinator>(),
            p.GetRequiredService<ConsensusState>(),
            p.GetRequiredService<SlowRequestCalls>().DescribeEntryAsync,
            p.GetRequiredService<NodeIdentity>(),
            p.GetRequiredService<TimeProvider>()));
        services.AddSingleton(FollowServices.CreateGuard);
        services.AddSingleton<StateBarrier>();
        services.AddSingleton<KeyReadBarrier>();
        services.AddSingleton<Proposer>();
        services.AddSingleton(p => new LearnerGuard(
            p.GetRequiredService<EtcdStateMachine>(),
            p.GetRequiredService<NodeIdentity>().MemberId,
            p.GetRequiredService<StateBarrier>(),
            p.GetRequiredService<StandbyGuard>()));
        services.AddSingleton<LeaderCalls>();
        services.AddSingleton<ReconfigurationCheck>();
        services.AddSingleton<MemberChangeCheck>();
        services.AddSingleton<MemberUpdater>();
        services.AddSingleton<LeadershipTransfer>();
        services.AddSingleton<LearnerProgress>();
        services.AddSingleton<StateReader>();
        services.AddSingleton<StoreSize>();
        services.AddSingleton<TrafficMeter>();
        services.AddSingleton<QuotaCheck>();
        services.AddSingleton(p => new LargeReadLimiter(p.GetRequiredService<ConsensusState>().Pressure, p.GetRequiredService<ClientMemory>().Responses));
        services.AddSingleton<KeyValueService>();
        services.AddSingleton<IKeyValueService>(p => p.GetRequiredService<KeyValueService>());
        services.AddSingleton<IRunLog>(p => new RunLog(
            p.GetRequiredService<EtcdStateMachine>(),
            p.GetRequiredService<KeyReadBarrier>(),
            p.GetRequiredService<Authorizer>(),
            p.GetRequiredService<FolderGuard>(),
            p.GetRequiredService<NodeIdentity>().MemberId,
            RunLog.LimitsOf(options.Limits.MaxRequestBytes, p.GetRequiredService<MemoryBudget>().HeapBytes),
            p.GetService<WriteForwarder>() is { } forwarder ? () => forwarder.IsOn : static () => false));
        services.AddSingleton<IRangeSource>(p => p.GetRequiredService<KeyValueService>());
        services.AddSingleton<LeaseRenewer>();
        services.AddSingleton<LeaderRetries>();
        services.AddSingleton<RenewalRouter>();
        services.AddSingleton<LeaseService>();
        services.AddSingleton<ILeaseService>(p => p.GetRequiredService<LeaseService>());
        services.AddSingleton(p => new WatchStreamOptions { MaxKeptBytes = 4 * p.GetRequiredService<ClientMemory>().Events.AllowanceBytes });
        services.AddSingleton<LeaderlessStreams>();
        services.AddHostedService(p => p.GetRequiredService<LeaderlessStreams>());
        services.AddSingleton<WatchSessions>();
        services.AddSingleton<WatchService>();
        services.AddSingleton<IWatchService>(p => p.GetRequiredService<WatchService>());

        // Locks and elections call the inner services, so that the audit log does not record their steps as calls of a client.
        services.AddSingleton(p => new LeaseQueue(p.GetRequiredService<KeyValueService>(), p.GetRequiredService<WatchService>(), p.GetRequiredService<LeaseService>()));
        services.AddSingleton(p => new LeaderObserver(p.GetRequiredService<LeaseQueue>(), p.GetRequiredService<WatchService>()));
        services.AddSingleton<ILockService>(p => new LockService(p.GetRequiredService<LeaseQueue>(), p.GetRequiredService<KeyValueService>()));
        services.AddSingleton<IElectionService>(p => new ElectionService(p.GetRequiredService<LeaseQueue>(), p.GetRequiredService<LeaderObserver>(), p.GetRequiredService<KeyValueService>()));
        services.AddSingleton<AnnouncementWait>();
        services.AddSingleton<INodeHealth, NodeHealth>();
        services.AddSingleton<ClusterService>();
        services.AddSingleton<IClusterService>(p => p.GetRequiredService<ClusterService>());
        services.AddSingleton<KeySearch>();
        services.AddSingleton<IKeyBrowserService, KeyBrowserService>();
        services.AddSingleton<IChangeLogService, ChangeLogService>();
        services.AddSingleton<IQueueBrowserService, QueueBrowserService>();
        services.AddSingleton<BackupStream>();
        services.AddSingleton<DowngradeJob>();
        services.TryAddSingleton<LogRing>();
        services.TryAddSingleton(new LogLevelControl(LogLevels.Of(options.Log.Level)));
        services.AddSingleton(p => new ArchiveReader(p.GetRequiredService<NodeStorage>().DiskWaits));
        services.AddSingleton<NodeLogService>();
        services.AddSingleton<INodeLogService>(p => p.GetRequiredService<NodeLogService>());
        services.AddSingleton<IRaftLogService, RaftLogService>();
        services.AddSingleton<IRequestTracer, RequestTracer>();
        services.AddSingleton<TraceRecorder>();
        services.AddSingleton<IClientInspector, ClientInspector>();
        services.AddSingleton<WatcherCensus>();
        services.AddSingleton<WatcherFinder>();
        services.AddSingleton<INodeSettingsService, NodeSettingsService>();
        services.AddSingleton<IMaintenanceService, MaintenanceService>();
        return services;
    }

    private static IServiceCollection AddObservation(this IServiceCollection services, NodeOptions options)
    {
        services.AddSingleton(p => new NodeDescription(
            options.Member.Name, ApiVersion.WebEtcd, new MonotonicMoment(p.GetRequiredService<TimeProvider>()),
            p.GetRequiredService<EtcdStateMachine>().QuotaBytes,
            TimeSpan.FromMilliseconds(options.Raft.HeartbeatIntervalMs)));
        services.AddSingleton<ClientConnections>();
        services.AddSingleton<HealthCounts>();
        services.AddSingleton<StateReport>();
        services.AddSingleton<ServerMetrics>();
        services.AddSingleton(p => new MetricsPage(
        [
            .. p.GetRequiredService<ServerMetrics>().Families(),
            .. StoreMetrics.Families(
                p.GetRequiredService<NodeMeters>(), p.GetRequiredService<NodeStorage>(), p.GetRequiredService<EtcdStateMachine>(), p.GetRequiredService<StoreSize>(), p.GetRequiredService<StateReader>()),
            .. PeerMetrics.Families(p.GetRequiredService<NodeIdentity>().MemberId, p.GetRequiredService<PeerMeters>(), p.GetRequiredService<IPeerTransport>()),
            .. GrpcMetrics.Families(p.GetRequiredService<GrpcMethodTable>(), options.Metrics.IsExtensive),
            .. ProcessMetrics.Families(),
            .. CertificateMetrics.Families(p.GetRequiredService<NodeTls>()),
            .. LoadMetrics.Families(p.GetRequiredService<WriteAdmission>(), p.GetRequiredService<FolderGuard>()),
            .. MemoryMetrics.Families(p.GetRequiredService<Ledger>()),
            .. p.GetService<AuditLog>() is { } audit ? AuditMetrics.Families(audit) : [],
            .. BackupMetrics.Families(p.GetRequiredService<BackupJobs>()),
            .. p.GetServices<IFollowService>().SelectMany(FollowMetrics.Families),
        ]));
        services.AddSingleton<TrafficWindow>();
        services.AddSingleton<NodeSampler>();
        services.AddSingleton(p =>
        {
            NodeSampler sampler = p.GetRequiredService<NodeSampler>();
            NodeTls tls = p.GetRequiredService<NodeTls>();
            return new SelfObservation(() => sampler.Sample() with { Secret = tls.ViewSecret() }, p.GetRequiredService<TimeProvider>());
        });
        services.AddSingleton(new EventLedger(MaxEvents));
        services.AddSingleton<PeerViews>();
        services.AddSingleton<ClusterViews>();
        services.AddSingleton<ObservationServer>();
        services.AddSingleton(p => new LogServer(p.GetRequiredService<NodeLogService>().ReadAsNodeAsync));
        services.AddSingleton<SlowRequestCalls>();
        services.AddPeerReaders();
        services.AddHistory(options);
        services.AddSingleton<ClusterObserver>();
        services.AddSingleton<IClusterObserver>(p => p.GetRequiredService<ClusterObserver>());
        services.AddHostedService(p => p.GetRequiredService<ClusterObserver>());
        services.AddHostedService(CreatePeerObservation);
        return services;
    }

    /// <summary>Registers the history of the dashboard. Call it before other observers are registered: they must start after it and stop before it.</summary>
    private static IServiceCollection AddHistory(this IServiceCollection services, NodeOptions options)
    {
        // Only the dashboard reads the history.
        if (!options.Dashboard.Enabled || options.Storage.HistoryMebibytes == 0)
        {
            return services;
        }

        services.AddSingleton(p => new HistoryStore(
            p.GetRequiredService<NodeStorage>().UnlatchedDisk,
            p.GetRequiredService<NodeStorage>().HistoryDirectory,
            options.Storage.HistoryMebibytes * Mebibyte,
            (file, offset) => Damaged(p.GetRequiredService<ILogger<HistoryStore>>(), file, offset)));
        services.AddSingleton<SampleHistory>();
        services.AddSingleton<EventHistory>();
        services.AddSingleton<LogHistory>();
        services.AddSingleton<IClusterArchive, ClusterArchive>();
        services.AddHostedService<HistoryWriter>();
        return services;
    }

    /// <summary>Registers what reads logs and slow requests of all members.</summary>
    private static void AddPeerReaders(this IServiceCollection services)
    {
        // With the inner service for logs, so that the audit log records a read once.
        services.AddSingleton<IClusterLogService>(p => new ClusterLogReader(
            p.GetRequiredService<NodeLogService>(),
            p.GetRequiredService<IPeerTransport>(),
            p.GetRequiredService<NodeIdentity>().MemberId,
            OthersOf(p),
            ClocksOf(p),
            p.GetRequiredService<TimeProvider>()));
        services.AddSingleton<ISlowRequestReader>(p => new SlowRequestReader(
            p.GetRequiredService<SlowRequestRecorder>().All,
            p.GetRequiredService<SlowRequestCalls>(),
            OthersOf(p),
            ClocksOf(p),
            p.GetRequiredService<TimeProvider>()));

        static Func<IReadOnlyList<ulong>> OthersOf(IServiceProvider p)
        {
            ulong self = p.GetRequiredService<NodeIdentity>().MemberId;
            MembershipStore members = p.GetRequiredService<EtcdStateMachine>().Membership;
            return () => members.OthersThan(self);
        }

        static Func<ulong, TimeSpan> ClocksOf(IServiceProvider p)
        {
            PeerViews views = p.GetRequiredService<PeerViews>();
            return member => views.Find(member)?.ClockAhead ?? TimeSpan.Zero;
        }
    }

    private static PeerObservation CreatePeerObservation(IServiceProvider services)
    {
        ulong self = services.GetRequiredService<NodeIdentity>().MemberId;
        MembershipStore members = services.GetRequiredService<EtcdStateMachine>().Membership;
        ClusterObserver observer = services.GetRequiredService<ClusterObserver>();
        return new PeerObservation(
            services.GetRequiredService<IPeerTransport>(),
            services.GetRequiredService<PeerViews>(),
            () => members.OthersThan(self).ToHashSet(),
            () => observer.IsWatched,
            services.GetRequiredService<CoalescedTime>());
    }

    private static IServiceCollection AddBackground(this IServiceCollection services, NodeOptions options)
    {
        services.AddPeerCalls();
        services.AddSingleton(p => new MemberAnnouncement(
            options.Member.Name, UrlText.Of(options.Member.AdvertiseClientUrls), p.GetRequiredService<MemoryBudget>()));
        services.AddHostedService<HostedNode>();
        services.AddDivergence();
        services.AddKeyHistory(options);
        services.AddHostedService<ExpiredLeaseRevoker>();
        services.AddHostedService<LeaseCheckpointer>();
        services.AddSingleton(p => new LeaderHandover(
            new HandoverRules(isOn: options.Raft is { AutoLeaderMoves: true, SlowDiskHandover: true }),
            new ResignationRules(isOn: options.Raft.AutoLeaderMoves),
            p.GetRequiredService<NodeRuntime>().Consensus.Resignation,
            p.GetRequiredService<ConsensusState>(),
            p.GetRequiredService<DriverInbox>(),
            p.GetRequiredService<MonotonicClock>(),
            p.GetRequiredService<IEventSink>(),
            () => p.GetRequiredService<SelfObservation>().View(MaxOwnViewAge),
            p.GetRequiredService<PeerViews>().Find));
        services.AddHostedService(p => p.GetRequiredService<LeaderHandover>());
        services.AddHostedService<PulseMonitor>();
        services.AddHostedService<FullDiskMonitor>();
        services.AddSingleton(new DamageAdvice(options));
        services.AddSingleton<DamageExit>();
        services.AddHostedService<DiskWatch>();
        services.AddSingleton<DisplacementWatch>();
        services.AddHostedService(p => p.GetRequiredService<DisplacementWatch>());
        services.AddBackups(options);
        services.AddNotifications(options);
        return services;
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "The archive of the dashboard is damaged in {File} at {Offset}; the damaged part is skipped")]
    private static partial void Damaged(ILogger logger, string file, long offset);
}
