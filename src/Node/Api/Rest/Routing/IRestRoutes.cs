namespace WebEtcd.Node.Api.Rest.Routing;

/// <summary>A class that maps the routes of a resource. It is a service, so a route gets it as a parameter.</summary>
internal interface IRestRoutes
{
    /// <param name="api">A group at <c>/api/v1</c> for these routes alone.</param>
    static abstract void Map(RouteGroupBuilder api);
}
