# One image runs all services. It has Node.js, PostgreSQL 15, Redis, and the sources with their packages in /app/src.
image: shop
# The mistakes to switch on, separated by commas.
bugs: ""
