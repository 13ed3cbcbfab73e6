using System.Reflection;
using System.Text.Json;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Components;
using WebEtcd.Dashboard.Streams;
using WebEtcd.Node.Api.Hubs;

namespace WebEtcd.SystemTests.Crowds;

/// <summary>Reads the names of a node's entrances from its own tables.</summary>
internal static class Entrances
{
    public static async Task<IEnumerable<string>> OfRestAsync(HttpClient http) => (await PathsAsync(http, "v1"))
        .SelectMany(static path => path.Value.EnumerateObject())
        .Select(static operation => operation.Value.GetProperty("operationId").GetString()!);

    public static async Task<IEnumerable<string>> OfGatewayAsync(HttpClient http) => (await PathsAsync(http, "v3")).Select(static path => path.Name);

    public static async Task<IEnumerable<string>> OfGrpcAsync(HttpClient http) => Regex
        .Matches(await http.GetStringAsync("/metrics"), "^grpc_server_started_total{grpc_method=\"(\\w+)\",grpc_service=\"([\\w.]+)\"", RegexOptions.Multiline)
        .Select(static sample => $"{sample.Groups[2]}/{sample.Groups[1]}");

    public static IEnumerable<string> OfHub() => typeof(ClusterHub).GetMethods(BindingFlags.Public | BindingFlags.Instance | BindingFlags.DeclaredOnly)
        .Where(static method => method.GetBaseDefinition() == method)
        .Select(static method => method.Name);

    public static IEnumerable<string> OfPages() => typeof(LiveComponent).Assembly.GetTypes()
        .SelectMany(static type => type.GetCustomAttributes<RouteAttribute>())
        .Select(static route => route.Template);

    private static async Task<JsonElement.ObjectEnumerator> PathsAsync(HttpClient http, string document) =>
        JsonElement.Parse(await http.GetStringAsync($"/swagger/{document}/swagger.json")).GetProperty("paths").EnumerateObject();
}
