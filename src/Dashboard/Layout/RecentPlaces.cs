using Microsoft.AspNetCore.Components;
using Microsoft.AspNetCore.Components.Routing;
using Microsoft.AspNetCore.WebUtilities;
using WebEtcd.Dashboard.Navigation;

namespace WebEtcd.Dashboard.Layout;

/// <summary>
/// The pages that were open in this circuit, newest first, for the palette. Never stored in the browser, because the addresses contain names of keys.
/// </summary>
internal sealed class RecentPlaces : IDisposable
{
    private const int MaxPlaces = 12;

    private readonly NavigationManager _navigation;
    private readonly PageEntry[] _pages;
    private readonly List<(string Address, string Title, string Icon)> _places = [];

    public RecentPlaces(NavigationManager navigation, IServiceProvider services)
    {
        _navigation = navigation;
        _pages = [.. PageDirectory.Of(services)];
        _navigation.LocationChanged += OnLocationChanged;
        Visit(_navigation.Uri);
    }

    /// <summary>Returns the recent places as palette entries, without the current page.</summary>
    public IEnumerable<PaletteItem> Items(int maxCount) => _places
        .Where(place => place.Address != _navigation.ToBaseRelativePath(_navigation.Uri))
        .Take(maxCount)
        .Select(place => new PaletteItem(PaletteOffers.Recent, place.Title, "", place.Icon, place.Address));

    public void Dispose() => _navigation.LocationChanged -= OnLocationChanged;

    private void OnLocationChanged(object? sender, LocationChangedEventArgs e) => Visit(e.Location);

    private void Visit(string uri)
    {
        string address = _navigation.ToBaseRelativePath(uri);

        // A search for a secret must not come back on the screen.
        bool isSearch = QueryHelpers.ParseQuery(new Uri(uri).Query).ContainsKey("find") && PageLinks.IsOpen(_navigation, PageLinks.Keys);
        if (isSearch || PlaceName.Of(_pages, address) is not { } place)
        {
            return;
        }

        // Addresses with one name would be rows that look the same, so only the newest stays.
        _places.RemoveAll(earlier => earlier.Title == place.Name);
        _places.Insert(0, (address, place.Name, place.Page.Icon));
        if (_places.Count > MaxPlaces)
        {
            _places.RemoveAt(MaxPlaces);
        }
    }
}
