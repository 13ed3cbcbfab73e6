using System.Reflection;
using Google.Protobuf;
using Microsoft.AspNetCore.Components;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Calls;
using WebEtcd.Dashboard.Controls;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Logic.Values;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Tests.Calls;

public sealed class PageServicesTests
{
    /// <summary>All methods that change nothing. A new method of a service must be added here, or is expected to be refused.</summary>
    private static readonly HashSet<string> Looks =
    [
        "IKeyValueService.RangeAsync", "IKeyValueService.TxnAsync", "ILeaseService.ListAsync",
        "ILeaseService.TimeToLiveAsync", "ILeaseService.LeasesAsync", "IClusterService.MemberListAsync", "IConsoleService.get_Current",
        "IMaintenanceService.StatusAsync", "IMaintenanceService.HashAsync", "IMaintenanceService.HashKvAsync", "IMaintenanceService.SnapshotAsync",
        "IAuthService.StatusAsync", "IAuthService.UserGetAsync", "IAuthService.UserListAsync", "IAuthService.RoleGetAsync", "IAuthService.RoleListAsync",
        "INodeLogService.ReadAsync", "INodeLogService.LevelAsync", "IClusterLogService.ReadAsync", "IClientInspector.ListWatchesAsync", "IClientInspector.ListConnectionsAsync",
        "IKeyBrowserService.ListFolderAsync", "IKeyBrowserService.ListRevisionsAsync", "IKeyBrowserService.CompareAsync", "IKeyBrowserService.MeasureSpaceAsync", "IKeyBrowserService.FindAsync", "IKeyBrowserService.PreviewAsync",
        "IChangeLogService.ListAsync", "IChangeLogService.RevisionAtAsync", "IChangeLogService.OriginOf",
        "IChangeLogService.get_CompactRevision", "IQueueBrowserService.ListAsync", "IAccessService.OverviewAsync",
        "IAccessService.ExplainAsync", "IRaftLogService.ReadAsync", "INodeSettingsService.ReadAsync",
        "IFollowService.get_Current", "IFollowService.CompareAsync", "IPlaygroundService.ReadAsync", "IBackupSchedule.get_State", "IPageTicketService.IssueAsync",
        "IClusterArchive.ReadSamplesAsync", "IClusterArchive.ReadEventsAsync", "ISlowRequestReader.ReadAsync", "IFindingSource.FindProblems",
        "IFindingSource.Explain", "IBusiestService.ReadAsync", "ILimitService.ListAsync", "ICredentialService.ListTokensAsync",
        "IBackupReadService.ListAsync", "IBackupReadService.CompareAsync", "IClientInspector.FindWatchersAsync", "IRequestTracer.TraceRangeAsync",
    ];

    /// <summary>All service interfaces, found by reflection, so that new ones are tested too.</summary>
    private static readonly Type[] AllContracts = [.. typeof(IKeyValueService).Assembly.GetTypes()
        .Where(type => type is { IsInterface: true, Namespace: "WebEtcd.Shared.Services" or "WebEtcd.Shared.Playground" }
            && type != typeof(ISignOutService) && type != typeof(ICallerService) && type != typeof(IWatchSession))];

    public static TheoryData<Type> Contracts => [.. AllContracts, typeof(IClusterArchive), typeof(ISlowRequestReader), typeof(IFindingSource)];

    [Theory]
    [MemberData(nameof(Contracts))]
    public void A_read_only_dashboard_refuses_all_methods_but_the_listed_ones(Type contract)
    {
        ServiceCollection services = new();
        services.AddSingleton(contract, IdleService.Of(contract)).AddSingleton(Interpretation.Host.Ledger);
        PageServices pages = new(services.BuildServiceProvider(), new DashboardRestrictions { IsReadOnly = true });
        MethodInfo get = typeof(PageServices).GetMethod(nameof(PageServices.Get))!.MakeGenericMethod(contract);
        object? service = IsRefused(pages, get) ? null : get.Invoke(pages, null);
        foreach (MethodInfo method in contract.GetMethods())
        {
            bool isOpen = Looks.Contains($"{contract.Name}.{method.Name}");
            Assert.True(isOpen != (service is null || IsRefused(service, method)), $"{contract.Name}.{method.Name} is {(isOpen ? "refused" : "open")}");
        }
    }

    [Fact]
    public void A_restricted_dashboard_refuses_services_that_are_not_listed()
    {
        ServiceCollection services = new();
        services.AddSingleton<IPlantedService>(new PlantedService()).AddSingleton(new PlantedService());
        ServiceProvider provider = services.BuildServiceProvider();
        foreach (DashboardRestrictions switches in new[] { new DashboardRestrictions { IsReadOnly = true }, new DashboardRestrictions { MaskedPrefixes = ["/s"u8.ToArray()] } })
        {
            PageServices pages = new(provider, switches);
            Assert.Throws<EtcdException>(pages.Get<IPlantedService>);
            Assert.Throws<EtcdException>(() => pages.Get<PlantedService>());
        }

        PageServices open = new(provider, new DashboardRestrictions());
        open.Get<IPlantedService>().StatusAsync();
        open.Get<PlantedService>().ListAsync();
        Assert.Equal(2, provider.GetRequiredService<PlantedService>().Calls + ((PlantedService)provider.GetRequiredService<IPlantedService>()).Calls);
    }

    [Fact]
    public void Pages_get_services_only_from_PageServices()
    {
        Assert.Equal(2, WaysPast([typeof(PlantedPage)]).Count());

        // ICallerService is allowed everywhere. The login and PageServices itself need the services directly.
        Assert.Empty(WaysPast(typeof(PageServices).Assembly.GetTypes().Where(type => type.Namespace is not ("WebEtcd.Dashboard.Security" or "WebEtcd.Dashboard.Calls"))));
    }

    private static IEnumerable<string> WaysPast(IEnumerable<Type> types)
    {
        const BindingFlags All = BindingFlags.Instance | BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;
        foreach (Type type in types)
        {
            foreach (MethodBase method in type.GetMethods(All).Concat<MethodBase>(type.GetConstructors(All)))
            {
                foreach (MethodBase called in CalledMethods.Of(method).Where(called => called.DeclaringType == typeof(ServiceProviderServiceExtensions) && called.IsGenericMethod))
                {
                    if (AllContracts.Contains(called.GetGenericArguments()[0]))
                    {
                        yield return $"{type}.{method.Name} asks for {called.GetGenericArguments()[0].Name}";
                    }
                }
            }

            foreach (PropertyInfo property in type.GetProperties(All).Where(property => property.GetCustomAttribute<InjectAttribute>() is not null && AllContracts.Contains(property.PropertyType)))
            {
                yield return $"{type}.{property.Name} is injected";
            }
        }
    }

    private static bool IsRefused(object service, MethodInfo method)
    {
        try
        {
            object? result = method.Invoke(service, BindingFlags.DoNotWrapExceptions, null, new object?[method.GetParameters().Length], null);
            var task = result?.GetType().GetMethod(nameof(ValueTask<>.AsTask))?.Invoke(result, null) as Task;
            return task?.Exception?.InnerException is EtcdException { Error.Code: StatusCode.PermissionDenied };
        }
        catch (EtcdException refusal)
        {
            return refusal.Error.Code == StatusCode.PermissionDenied;
        }
        catch (NullReferenceException)
        {
            // It was not refused, and failed on the missing request.
            return false;
        }
    }

    [Fact]
    public async Task A_read_only_dashboard_allows_transactions_that_only_read()
    {
        await using DashboardContext context = new(switches: new DashboardRestrictions { IsReadOnly = true });
        PageServices services = context.Services.GetRequiredService<PageServices>();
        TxnRequest reads = new() { Success = { new RequestOp { RequestRange = new RangeRequest { Key = Bytes("k") } } } };
        Assert.True((await services.Get<IKeyValueService>().TxnAsync(reads, CallContext.None)).Succeeded);
        TxnRequest writes = new() { Failure = { new RequestOp { RequestTxn = new TxnRequest { Success = { new RequestOp { RequestPut = new PutRequest { Key = Bytes("k") } } } } } } };
        Assert.Equal(PageServices.ReadOnly, (await Assert.ThrowsAsync<EtcdException>(async () => await services.Get<IKeyValueService>().TxnAsync(writes, CallContext.None))).Error);
    }

    [Fact]
    public async Task Responses_contain_no_masked_values()
    {
        await using DashboardContext context = new(switches: new DashboardRestrictions { MaskedPrefixes = ["/secret/"u8.ToArray()] });
        IKeyValueService keys = context.Services.GetRequiredService<PageServices>().Get<IKeyValueService>();
        context.Store.Put("/secret/a", "hunter2");
        context.Store.Put("/open", "seen");
        RangeRequest all = new() { Key = Bytes("\0"), RangeEnd = Bytes("\0") };
        Assert.Equal(["seen", "masked"], (await keys.RangeAsync(all, CallContext.None)).Kvs.OrderBy(kv => kv.Key.ToStringUtf8()).Select(kv => kv.Value.ToStringUtf8()));
        context.Store.Put("/secret/7", "hunter3", 7);
        context.Store.Put("/open/7", "said", 7);
        QueuePage queues = await context.Services.GetRequiredService<PageServices>().Get<IQueueBrowserService>().ListAsync(new QueueQuery(default, null, 10, 10), CallContext.None);
        Assert.Equal(["said", "hidden: masked"], queues.Queues.Select(queue => (queue.Places[^1].Key[1] == 's' ? "hidden: " : "") + System.Text.Encoding.UTF8.GetString(queue.Places[^1].Value)));
        TxnResponse txn = await keys.TxnAsync(new TxnRequest { Success = { new RequestOp { RequestRange = new RangeRequest { Key = Bytes("/secret/a") } } } }, CallContext.None);
        Assert.Equal("masked", txn.Responses[0].ResponseRange.Kvs[0].Value.ToStringUtf8());
        Assert.Equal("hunter2", context.Store.All().Single(kv => kv.Key.ToStringUtf8() == "/secret/a").Value.ToStringUtf8());
    }

    [Fact]
    public async Task Masked_values_cannot_be_written_or_compared()
    {
        await using DashboardContext context = new(switches: new DashboardRestrictions { MaskedPrefixes = ["/secret/"u8.ToArray()] });
        PageServices services = context.Services.GetRequiredService<PageServices>();
        IKeyValueService keys = services.Get<IKeyValueService>();
        context.Store.Put("/secret/a", "hunter2");
        PutRequest put = new() { Key = Bytes("/secret/a"), Value = Bytes("masked") };
        Assert.Equal(Masks.Refusal, (await Assert.ThrowsAsync<EtcdException>(async () => await keys.PutAsync(put, CallContext.None))).Error);
        TxnRequest guess = new() { Compare = { new Compare { Key = Bytes("/secret/a"), Target = Compare.Types.CompareTarget.Value, Value = Bytes("hunter1") } } };
        Assert.Contains("cannot be compared", (await Assert.ThrowsAsync<EtcdException>(async () => await keys.TxnAsync(guess, CallContext.None))).Message, StringComparison.Ordinal);
        EtcdException backup = await Assert.ThrowsAsync<EtcdException>(async () =>
        {
            await foreach (SnapshotResponse _ in services.Get<IMaintenanceService>().SnapshotAsync(new SnapshotRequest(), CallContext.None))
            {
            }
        });
        Assert.Contains("A backup contains values that are masked", backup.Message, StringComparison.Ordinal);
        Assert.Equal("hunter2", context.Store.All().Single().Value.ToStringUtf8());
    }

    private static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);
}
