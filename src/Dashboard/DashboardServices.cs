using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.AspNetCore.DataProtection.XmlEncryption;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using WebEtcd.Dashboard.Assets;
using WebEtcd.Dashboard.Calls;
using WebEtcd.Dashboard.Controls;
using WebEtcd.Dashboard.Layout;
using WebEtcd.Dashboard.Navigation;
using WebEtcd.Dashboard.Pages.Metrics;
using WebEtcd.Dashboard.Security;
using WebEtcd.Dashboard.Streams;
using WebEtcd.Logic.Files;
using WebEtcd.Logic.Messages;
using WebEtcd.Logic.Runs;
using WebEtcd.Logic.Work;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard;

/// <summary>Registers the dashboard.</summary>
public static class DashboardServices
{
    /// <summary>
    /// Adds the dashboard's pages. The host provides <c>IKeyValueService</c>, <c>IKeyBrowserService</c>, <c>IChangeLogService</c>, <c>IQueueBrowserService</c>,
    /// <c>IRunLog</c>, <c>ILeaseService</c>, <c>IClusterService</c>, <c>IMaintenanceService</c>, <c>IRaftLogService</c>, <c>IClientInspector</c>, <c>IAuthService</c>, <c>IAccessService</c>,
    /// <c>INodeLogService</c>, <c>IClusterLogService</c>, <c>INodeSettingsService</c>, <c>ISlowRequestReader</c>, <c>IClusterObserver</c>,
    /// <c>ICallerService</c> and <c>MemoryBudget</c> as singletons; with a history on the disk <c>IClusterArchive</c>;
    /// in a playground <c>IPlaygroundService</c>.
    /// </summary>
    public static IServiceCollection AddDashboard(
        this IServiceCollection services, DashboardRestrictions? restrictions = null, ClusterLabel? label = null)
    {
        services.AddRazorComponents()
            .AddInteractiveServerComponents(options =>
            {
                // A page that lost its connection returns within seconds or not at all. Each disconnected circuit keeps about 1 MB of memory.
                options.DisconnectedCircuitRetentionPeriod = TimeSpan.FromMinutes(2);
                options.DisconnectedCircuitMaxRetained = 20;
            })
            .AddHubOptions(options =>
            {
                options.MaximumReceiveMessageSize = IMessageMemory.MaxPageMessageBytes;
                options.AddFilter(new PageMessageFilter());
                options.AddFilter(new ReplacedConnectionFilter());

                // A page moves to another node after a few intervals without a message, so the interval is short.
                options.KeepAliveInterval = TimeSpan.FromSeconds(3);
            });
        services.AddAntiforgery(options =>
        {
            options.Cookie.Name = AntiforgeryCookie.Name;
            options.Cookie.HttpOnly = true;
            options.Cookie.SameSite = SameSiteMode.Strict;
            options.Cookie.SecurePolicy = CookieSecurePolicy.SameAsRequest;
        });
        services.AddDataProtection().SetApplicationName("webetcd");

        // Data protection has a hosted service that creates keys while the node starts. Without the service, the first page creates them.
        foreach (ServiceDescriptor hostedService in services.Where(IsDataProtection).ToArray())
        {
            services.Remove(hostedService);
        }

        services.Configure<KeyManagementOptions>(options =>
        {
            // The keys are only in memory, so there is nothing to encrypt on a disk.
            options.XmlRepository ??= new ProcessKeyRing();
            options.XmlEncryptor ??= new NullXmlEncryptor();
        });
        services.TryAddSingleton(TimeProvider.System);
        services.AddSingleton<AssetStore>();
        services.AddSingleton<ArrivingLogins>();
        services.AddSingleton<ClusterHistory>();
        services.TryAddSingleton<Ledger>();
        services.TryAddSingleton<FileConversions>();
        services.TryAddSingleton<RunService>();
        services.AddSingleton<MetricBoardCache>();
        services.AddSingleton<PageUpdateThrottle>();
        services.AddHostedService(provider => provider.GetRequiredService<ClusterHistory>());
        services.AddScoped<PageUser>();
        services.AddScoped(provider => provider.GetRequiredService<PageUser>().Time);
        services.AddSingleton(restrictions ?? new DashboardRestrictions());
        services.AddSingleton(label ?? ClusterLabel.None);
        services.AddScoped<PageServices>();
        services.AddScoped<PageCommands>();
        services.AddScoped<ClusterFeed>();
        services.AddScoped<PageFindings>();
        services.AddScoped<PlaygroundFeed>();
        services.AddScoped<RecentPlaces>();
        services.AddScoped<OwnAddress>();
        services.AddScoped<SavedViews>();
        return services;
    }

    private static bool IsDataProtection(ServiceDescriptor service) =>
        service.ServiceType == typeof(IHostedService) && service.ImplementationType?.Assembly == typeof(KeyManagementOptions).Assembly;
}
