using WebEtcd.Node.Options;

namespace WebEtcd.Node.Tests.Options;

public sealed class WebHostVariablesTests
{
    [Theory]
    [InlineData("Kestrel__Endpoints__Http__Url", "http://+:8080", "--listen-client-urls")]
    [InlineData("kestrel:endpoints:a:url", "http://+:8080", "--listen-client-urls")]
    [InlineData("dotnet_KESTREL__ENDPOINTS__A__URL", "http://+:8080", "--listen-client-urls")]
    [InlineData("ASPNETCORE_PREFERHOSTINGURLS", "True", "--listen-client-urls")]
    [InlineData("PreferHostingUrls", "1", "--listen-client-urls")]
    [InlineData("ASPNETCORE_FORWARDEDHEADERS_ENABLED", "true", "--trusted-proxies")]
    [InlineData("ForwardedHeaders_Enabled", "TRUE", "--trusted-proxies")]
    public void A_variable_for_ports_or_proxies_gets_one_warning(string name, string value, string flag)
    {
        string warning = Assert.Single(WarningsOf(name, value));

        Assert.StartsWith($"{name} has no effect", warning, StringComparison.Ordinal);
        Assert.EndsWith($"use {flag}.", warning, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("ASPNETCORE_HTTP_PORTS", "8080")]
    [InlineData("ASPNETCORE_URLS", "http://+:80")]
    [InlineData("ASPNETCORE_ENVIRONMENT", "Development")]
    [InlineData("DOTNET_RUNNING_IN_CONTAINER", "true")]
    [InlineData("ASPNETCORE_FORWARDEDHEADERS_ENABLED", "false")]
    [InlineData("ASPNETCORE_PREFERHOSTINGURLS", "false")]
    [InlineData("Kestrel__Endpoints__Http__Url", "")]
    [InlineData("Kestrel__Endpoints__Http__Url", null)]
    [InlineData("Kestrel__Endpoints__Http__Protocols", "Http2")]
    [InlineData("SHOP_Kestrel__Endpoints__Http__Url", "http://+:8080")]
    public void Other_variables_get_none(string name, string? value) => Assert.Empty(WarningsOf(name, value));

    private static IEnumerable<string> WarningsOf(string name, string? value) =>
        WebHostVariables.Warnings(new Dictionary<string, string?> { [name] = value });
}
