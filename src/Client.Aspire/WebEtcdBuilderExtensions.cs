using Aspire.Hosting.ApplicationModel;
using WebEtcd.Aspire.Hosting;

namespace Aspire.Hosting;

/// <summary>Adds WebEtcd to an Aspire application model.</summary>
public static class WebEtcdBuilderExtensions
{
    private const string DataFolder = "obj";

    /// <summary>A variable, because a flag would override the user's variable, and stop a server that does not know it.</summary>
    private const string TracingVariable = "ETCD_ENABLE_DISTRIBUTED_TRACING";

    /// <summary>
    /// Adds a node of WebEtcd. It runs the command <c>webetcd</c>, which <c>dotnet tool install</c> installs. Its data is in the folder <c>obj</c> of this project, and is
    /// kept until you delete that folder. The node exports its spans to Aspire's dashboard, unless you set the variable
    /// <c>ETCD_ENABLE_DISTRIBUTED_TRACING</c> to <c>false</c>.
    /// </summary>
    /// <param name="builder">The application.</param>
    /// <param name="name">The name of the resource, and of the connection string that other resources get by <c>WithReference</c>.</param>
    /// <param name="port">The port of the node; a free port by default.</param>
    /// <param name="command">The program to run, if it is not <c>webetcd</c>.</param>
    public static IResourceBuilder<WebEtcdResource> AddWebEtcd(this IDistributedApplicationBuilder builder, [ResourceName] string name, int? port = null, string command = "webetcd")
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(name);
        return builder.AddResource(new WebEtcdResource(name, command, builder.AppHostDirectory))
            .WithHttpEndpoint(port, name: WebEtcdResource.ClientEndpoint, env: null, isProxied: false)
            .WithEndpoint(scheme: "http", name: WebEtcdResource.PeerEndpoint, isProxied: false)
            .WithArgs(context =>
            {
                var node = (WebEtcdResource)context.Resource;
                var client = ReferenceExpression.Create($"{node.Client.Property(EndpointProperty.Url)}");
                var peer = ReferenceExpression.Create($"{new EndpointReference(node, WebEtcdResource.PeerEndpoint).Property(EndpointProperty.Url)}");
                context.Args.Add("--name");
                context.Args.Add(name);
                AddAddress("--listen-client-urls", client);
                AddAddress("--advertise-client-urls", client);
                AddAddress("--listen-peer-urls", peer);
                AddAddress("--initial-advertise-peer-urls", peer);
                AddAddress("--initial-cluster", ReferenceExpression.Create($"{name}={new EndpointReference(node, WebEtcdResource.PeerEndpoint).Property(EndpointProperty.Url)}"));

                void AddAddress(string flag, ReferenceExpression address)
                {
                    context.Args.Add(flag);
                    context.Args.Add(address);
                }
            })
            .WithDataDirectory(Path.Combine(DataFolder, name + ".webetcd"))
            .WithOtlpExporter()
            .WithEnvironment(TracingVariable, builder.Configuration[TracingVariable] ?? "true")
            .WithHttpHealthCheck("/health")
            .WithUrlForEndpoint(WebEtcdResource.ClientEndpoint, url => url.DisplayText = "Dashboard")
            .ExcludeFromManifest();
    }

    /// <summary>Keeps the data of a node in another directory.</summary>
    /// <param name="builder">The node.</param>
    /// <param name="path">The directory. A relative path begins at the folder of this project.</param>
    public static IResourceBuilder<WebEtcdResource> WithDataDirectory(this IResourceBuilder<WebEtcdResource> builder, string path)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(path);
        return builder.WithEnvironment("ETCD_DATA_DIR", Path.GetFullPath(path, builder.ApplicationBuilder.AppHostDirectory));
    }
}
